// Goal: the program in docs/deployment.md starts in a pod, finds the service of the manifest, and leaves on SIGTERM.
// Method: it runs with the environment variables of a pod on an in-memory network, and its seeds are compared with the
// manifest.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode, type HearsayNode, memoryNetwork, type NodeOptions } from '@hearsay/node'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const read = (file: string) => readFileSync(join(root, file), 'utf8')

it('the multi-process program of deployment.md uses a valid port range, and leaves before it exits', async () => {
  const [, program = ''] = /```js\nimport { createNode } from '@hearsay\/node'\n([^`]*bindPortRange[^`]*)```/.exec(
    read('docs/deployment.md'),
  )!
  let node: HearsayNode | undefined
  const startInMemory = async (options: NodeOptions) => {
    node = await createNode({ ...options, transport: memoryNetwork() })
    return node
  }
  const onSignal = new Map<string, () => Promise<void>>()
  const statusesAtExit: unknown[] = []
  const worker = {
    env: {},
    once: onSignal.set.bind(onSignal),
    exit: () => statusesAtExit.push(node?.members()[0]?.status),
  }
  const AsyncFunction = (async () => {}).constructor as FunctionConstructor
  await AsyncFunction('createNode', 'process', program)(startInMemory, worker)
  await onSignal.get('SIGINT')!()
  expect(statusesAtExit).toEqual(['left'])
})

it('the Kubernetes program of deployment.md joins the service of the manifest, and leaves', async () => {
  const [, program = ''] = /```js\nimport { createNode } from '@hearsay\/node'\n([\s\S]*?)```/.exec(
    read('docs/deployment.md'),
  )!
  const dataDir = mkdtempSync(join(tmpdir(), 'hearsay-pod-'))
  let node: HearsayNode | undefined
  let seeds: NodeOptions['join']
  const startInMemory = async (options: NodeOptions) => {
    seeds = options.join
    node = await createNode({ ...options, join: [], dataDir, transport: memoryNetwork() })
    return node
  }
  const onSignal = new Map<string, () => Promise<void>>()
  const key = new Uint8Array(32).fill(7)
  const pod = {
    env: { POD_NAME: 'flags-0', POD_NAMESPACE: 'shop', CLUSTER_KEY: Buffer.from(key).toString('base64') },
    once: onSignal.set.bind(onSignal),
  }
  const AsyncFunction = (async () => {}).constructor as FunctionConstructor
  await AsyncFunction('createNode', 'process', program)(startInMemory, pod)

  expect(node?.name).toBe('flags-0')
  expect(node?.keyring.keys()).toEqual([key])
  const [, seed = ''] = /--join=(\S+)/.exec(read('examples/feature-flags/kubernetes.yaml'))!
  expect(seeds).toEqual([seed.replace('$(POD_NAMESPACE)', 'shop')])
  await onSignal.get('SIGTERM')!()
  expect(node?.members().find(({ isSelf }) => isSelf)?.status).toBe('left')
  rmSync(dataDir, { recursive: true })
})
