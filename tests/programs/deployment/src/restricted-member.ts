/** A node in a process whose system calls fail. It runs the commands of its parent, and reports their errors. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode, type NodeOptions, observe, register } from '@hearsay/node'

const warnings: string[] = []
const warn = (_: string, fields?: Readonly<Record<string, unknown>>): void => void warnings.push(String(fields?.code))
const logger = { debug() {}, info() {}, warn, error: warn }
const server = createServer(() => {})
const encryptionKeys = [new Uint8Array(16)]
let node: Awaited<ReturnType<typeof createNode>>

export const commands = {
  async start(options: NodeOptions) {
    node = await createNode({ ...options, encryptionKeys, logger })
    node.handle('echo', (body) => body)
    return node.address
  },
  /** Starts a second node, and returns the first node's response to its request. */
  async echoFromPeer() {
    const peer = await createNode({ bindAddress: '::', bindPort: 0, join: [node.address], encryptionKeys, logger })
    return peer.request(node.name, 'echo', 'hello')
  },
  observe: async (seed: string) => void (await observe([seed])),
  serveHttp: async (path: string) => void (await once(server.listen(path), 'listening')),
  httpClients: () => new Promise((resolve) => server.getConnections((_, count) => resolve(count))),
  warnings: () => warnings,
  metrics: () => node.metrics(),
  problems: () => node.problems().map(({ code }) => code),
  alive: () => node.members().filter(({ status }) => status === 'alive').length,
  set: async (key: string) => void (await node.kv.update(key, register, (state) => state.set(1))),
  keys: () => node.kv.keys(),
  request: (to: string) => node.request(to, 'echo', 'hello'),
  sleep: (ms: number) => sleep(ms),
}

process.on('disconnect', () => process.exit())
process.on('message', async ({ name, argument }: { name: keyof typeof commands; argument: never }) => {
  try {
    process.send!({ result: await commands[name](argument) })
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    process.send!({ error: `${code}: ${message}` })
  }
})
