/** Test nodes with fast timing, which are closed after each test. */
import { memoryNetwork } from '@hearsay/transport'
import { expect, onTestFinished, vi } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { NodeError } from '../src/errors.ts'
import type { HearsayNode } from '../src/node.ts'
import type { NodeOptions } from '../src/options.ts'

export const tuning = {
  probe: { intervalMs: 100, timeoutMs: 50 },
  gossip: { intervalMs: 10 },
  pushPull: { intervalMs: 200 },
} as const
const nodes: HearsayNode[] = []
/**
 * Closes all nodes. Registered per test, because test files share modules and a module-level hook would apply only to
 * the first.
 */
const closeAll = async (): Promise<void> => {
  await Promise.all(nodes.splice(0).map((node) => node.close()))
}

export async function start(options: NodeOptions): Promise<HearsayNode> {
  onTestFinished(closeAll)
  const node = await createNode({ tuning, logger: false, ...options })
  nodes.push(node)
  return node
}

export async function cluster(...names: string[]): Promise<HearsayNode[]> {
  const network = memoryNetwork()
  const made: HearsayNode[] = []
  for (const name of names)
    made.push(await start({ name, transport: network, join: made.slice(0, 1).map(({ address }) => address) }))
  return made
}

/**
 * Polls until `check` passes. The timeout is below the default push/pull interval of 30 s, so anti-entropy cannot mask
 * a lost change.
 */
export const soon = (check: () => void | Promise<void>): Promise<void> =>
  vi.waitFor(check, { timeout: 20_000, interval: 10 })

export const statuses = (node: HearsayNode) =>
  Object.fromEntries(node.members().map(({ name, status }) => [name, status]))
export const failure = (options: NodeOptions) =>
  start(options).then(
    () => expect.fail('it started'),
    (error: unknown) => error as NodeError,
  )
