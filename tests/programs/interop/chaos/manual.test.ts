// Goal: the manual's samples work beyond loopback, and keep strangers out. Method: they run as written, but for their
// addresses and paths, in network namespaces beside another application and the real Go programs.
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { Network, type Place } from '@hearsay/test-kit/namespaces/network.ts'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Agent } from '../src/agents/agent.ts'
import { NodeProcess } from '../src/nodes/node-process.ts'

const root = join(import.meta.dirname, '../../../..')
const page = (name: string) => readFileSync(join(root, 'docs', name), 'utf8')
const folder = mkdtempSync(join(tmpdir(), 'hearsay-manual-'))
const path = (name: string) => join(folder, name)
const key = randomBytes(32).toString('base64')
const newKey = () => randomBytes(32).toString('base64')

/** A program in a namespace, with only the given environment variables. */
class Program extends Agent {
  constructor({ network, port }: Place, words: readonly string[], variables: Readonly<Record<string, string>> = {}) {
    const all = Object.entries({ PATH: process.env.PATH, HOME: folder, ...variables })
    const { program, args } = network.commandIn(port, 'env', ['-i', ...all.map((each) => each.join('=')), ...words])
    super(program, args, network.host(port), /panic/)
  }

  /** Waits for a line of output. */
  prints(pattern: RegExp): Promise<string | undefined> {
    return waitFor(`a line with ${pattern}`, () => this.lines.find((line) => pattern.test(line)), {
      timeoutMs: 60_000,
      view: () => this.lines,
    })
  }
}

const bundle = (name: string, contents: string, resolveDir = import.meta.dirname) =>
  build({
    stdin: { contents, resolveDir },
    outfile: path(name),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    // CommonJS dependencies need a `require`, which an ES module lacks.
    banner: {
      js: "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);",
    },
    logLevel: 'silent',
  })

beforeAll(async () => {
  const [, sample = ''] = /^## Kubernetes$.*?^```js\n(.*?)^```$/ms.exec(page('deployment.md'))!
  // The namespaces have no name server, so the addresses of the Service come from a variable.
  const pod = sample.replace(/\[`dns\+.*`\]/, "process.env.PODS.split(',')").replace("'/data'", 'process.env.DATA')
  const application = `
    const { defineKey } = await import('@hearsay/node')
    const flags = node.kv.key(defineKey('flags'))
    if (node.name === 'flags-0') await flags.set({ beta: true })
    console.log('started', JSON.stringify(flags.get()))`
  await bundle('pod.mjs', pod + application)
  await bundle(
    'hearsayd.mjs',
    readFileSync(join(root, 'apps/daemon/src/hearsayd.ts'), 'utf8').replace(/^#!.*/, ''),
    join(root, 'apps/daemon/src'),
  )
  writeFileSync(path('gossip.keys'), key, { mode: 0o600 })
  writeFileSync(path('alertmanager.yml'), 'route: { receiver: only }\nreceivers: [{ name: only }]\n')
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const startPod = (place: Place, name: string, variables: Readonly<Record<string, string>>) =>
  new Program(place, [process.execPath, path('pod.mjs')], {
    POD_NAME: name,
    PODS: [0, 1].map((port) => `${place.network.host(port)}:7946`).join(),
    DATA: mkdtempSync(path('data-')),
    ...variables,
  })

it.each([
  ['its own key', { encryptionKeys: [Buffer.from(newKey(), 'base64').toString('hex')] }],
  ['no key', { allowedCidrs: ['10.77.0.0/24'], label: '' }],
])('an application with %s receives nothing at the former address of a pod', async (_, options) => {
  await using network = await Network.make('reused-pod', 3)
  await using first = startPod({ network, port: 0 }, 'flags-0', { CLUSTER_KEY: key })
  await first.prints(/^started/)
  await using second = startPod({ network, port: 1 }, 'flags-1', { CLUSTER_KEY: key })
  await second.prints(/^started {"beta":true}/)
  await second.kill()

  await using other = await NodeProcess.start('other', 'today', options, { network, port: 1 })
  // Its seeds still include the old address, and it tries each of them before it starts.
  await using replacement = startPod({ network, port: 2 }, 'flags-2', { CLUSTER_KEY: key })
  await replacement.prints(/^started {"beta":true}/)
  expect((await other.states()).map(({ name }) => name)).toEqual(['other'])
  expect((await other.metrics()).kv).toMatchObject({ receivedBroadcasts: 0, statePushes: 0, statePulls: 0 })
  // Shows that the replacement did contact the old address.
  await waitFor('the other application rejects the replacement', () => other.logged(/10\.77\.0\.13/).length > 0)
})

it.each([{}, { CLUSTER_KEY: '' }])('a pod does not start with the variables %j', async (variables) => {
  await using network = await Network.make('keyless-pod', 2)
  await using pod = startPod({ network, port: 0 }, 'flags-0', variables)
  expect(await pod.prints(/^started|CONFIG_INVALID/)).toContain('CONFIG_INVALID')
})

it("the quick start's production variables form a cluster, and do not start without the key", async () => {
  const [, server = ''] = /^```js\n(\/\/ server\.mjs\n.*?)^```$/ms.exec(page('../README.md'))!
  await bundle('server.mjs', `${server}console.log('members', node.members().length)`)
  await using network = await Network.make('quick-start', 3)
  const start = (port: number, variables: Readonly<Record<string, string>>) =>
    new Program({ network, port }, [process.execPath, path('server.mjs')], {
      HOST: '0.0.0.0',
      SEEDS: `${network.host(0)}:7946`,
      ...variables,
    })
  await using first = start(0, { CLUSTER_KEY: key })
  await first.prints(/^members/)
  await using second = start(1, { CLUSTER_KEY: key })
  expect(await second.prints(/^members/)).toBe('members 2')
  await using keyless = start(2, {})
  expect(await keyless.prints(/^members|CONFIG_INVALID/)).toContain('CONFIG_INVALID')
})

it("the systemd unit's command encrypts with its credential", async () => {
  const [, command = ''] = /^ExecStart=\S+ (.*)$/m.exec(page('../apps/daemon/deploy/hearsayd.service'))!
  writeFileSync(path('hearsay.yaml'), 'memberlist:\n  join_members: []\n')
  const flags = command
    .replace('/etc/hearsay', folder)
    .replace(/\$\{CREDENTIALS_DIRECTORY\}/, folder)
    .split(' ')
  await using network = await Network.make('unit', 1)
  await using daemon = new Program({ network, port: 0 }, [process.execPath, path('hearsayd.mjs'), ...flags])
  await daemon.prints(/encryption is enabled/)
  expect(await daemon.prints(/"ready":true/)).toContain(`"memberlist":"${network.host(0)}:7946"`)
})

/** Starts the first `hearsayd` command of a page that matches, and returns its log line about the start. */
async function joinAsDocumented(network: Network, name: string, pattern: RegExp): Promise<string | undefined> {
  const line = page(name)
    .split('\n')
    .find((each) => each.startsWith('hearsayd ') && pattern.test(each))!
  const flags = line
    .replace(/10\.0\.\d\.7/, network.host(0))
    .replace(/10\.0\.\d\.0/, '10.77.0.0')
    .replace('gossip.keys', path('gossip.keys'))
    .split(' ')
    .slice(1)
  await using daemon = new Program({ network, port: 1 }, [process.execPath, path('hearsayd.mjs'), ...flags])
  return await daemon.prints(/\bready\b.*members=/)
}
const JOINED = /members=2 joined=true/

it('the daemon joins dskit without a key', async () => {
  await using network = await Network.make('manual-dskit', 2)
  await using _server = await DskitPeer.start('server', { 'memberlist.cluster-label': 'prod' }, { network, port: 0 })
  expect(await joinAsDocumented(network, 'go-programs.md', /mimir --memberlist\.join/)).toMatch(JOINED)
})

it.each([
  ['with a key', [`-encrypt=${key}`], /serf.*key-file/],
  ['without a key', [], /serf.*allowed-cidr/],
])('the daemon joins Serf %s', async (_, flags, pattern) => {
  requirePrograms({ serf: 'serf' })
  await using network = await Network.make('manual-serf', 2)
  await using agent = new Program({ network, port: 0 }, [
    'serf',
    'agent',
    '-node=agent',
    `-bind=${network.host(0)}`,
    ...flags,
  ])
  await agent.prints(/agent running/)
  expect(await joinAsDocumented(network, 'go-programs.md', pattern)).toMatch(JOINED)
})

it('the daemon saves the changes of serf keys', async () => {
  requirePrograms({ serf: 'serf' })
  await using network = await Network.make('serf-keys', 2)
  const place = { network, port: 0 }
  await using agent = new Program(place, [
    'serf',
    'agent',
    '-node=agent',
    `-bind=${network.host(0)}`,
    `-encrypt=${key}`,
  ])
  await agent.prints(/agent running/)
  const [file, next] = [path('rotated.keys'), newKey()]
  writeFileSync(file, `${key}\n`)
  const flags = ['--profile=serf', `--memberlist.encryption-key-file=${file}`, `--memberlist.join=${network.host(0)}`]
  await using daemon = new Program({ network, port: 1 }, [process.execPath, path('hearsayd.mjs'), ...flags])
  await daemon.prints(JOINED)
  for (const step of [`-install=${next}`, `-use=${next}`, `-remove=${key}`]) {
    await using command = new Program(place, ['serf', 'keys', step])
    await command.prints(/Successfully/)
  }
  expect(readFileSync(file, 'utf8')).toBe(`${next}\n`)
})

it('the daemon joins Alertmanager, which has no key', async () => {
  requirePrograms({ 'prometheus-alertmanager': 'prometheus-alertmanager' })
  await using network = await Network.make('manual-alertmanager', 2)
  await using alertmanager = new Program({ network, port: 0 }, [
    'prometheus-alertmanager',
    `--config.file=${path('alertmanager.yml')}`,
    `--storage.path=${path('alerts')}`,
    `--cluster.listen-address=${network.host(0)}:9094`,
  ])
  await alertmanager.prints(/Listening on/)
  expect(await joinAsDocumented(network, 'go-programs.md', /alertmanager/)).toMatch(JOINED)
})

it('the daemon joins memberlist on a trusted network', async () => {
  await using network = await Network.make('manual-memberlist', 2)
  const flags = [`--bind=${network.host(0)}`, '--bind-port=7946', '--label=shop']
  const { program, args } = network.commandIn(0, goBinary('memberlist-peer'), flags)
  const peer = spawn(program, args)
  onTestFinished(() => void peer.kill('SIGKILL'))
  await once(peer.stdout, 'data')
  expect(await joinAsDocumented(network, 'security.md', /allowed-cidr/)).toMatch(JOINED)
})
