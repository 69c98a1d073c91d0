/**
 * A node that runs the commands of its parent process. It also starts with the packages of each release, which may lack
 * some of them.
 */
import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { createNode, register } from '@hearsay/node'

const warnings: string[] = []
const warn = (_: string, fields?: Readonly<Record<string, unknown>>): void => void warnings.push(String(fields?.code))
const node = await createNode({
  bindAddress: '127.0.0.1',
  bindPort: 0,
  ...JSON.parse(process.argv[2]!),
  logger: { debug() {}, info() {}, warn, error: warn },
})
const heard: unknown[] = []
const events: string[] = []
let notified = 0
const listener = ({ payload, data = payload }: { readonly payload: Uint8Array; readonly data?: unknown }): unknown =>
  heard.push(data instanceof Uint8Array ? data.length : data)
node.on('message', listener)
node.on('member', ({ type, member }) => events.push(`${type} ${member.name}`))
if ('announce' in node) for (const type of ['gap', 'rejoin'] as const) node.on(type, () => events.push(type))
node.handle?.('echo', (body) => body)
node.handle?.('count', () => void notified++)

/** How many calls ended with each code. */
async function outcomes(count: number, call: (index: number) => Promise<unknown>): Promise<Record<string, number>> {
  const codes: Record<string, number> = {}
  const note = (error?: { readonly code?: string }): void => {
    const code = error?.code ?? 'fine'
    codes[code] = (codes[code] ?? 0) + 1
  }
  const fine = (): void => note()
  await Promise.all(Array.from({ length: count }, (_, index) => call(index).then(fine, note)))
  return codes
}

export const commands = {
  state: () => ({
    address: node.address,
    alive: node.members().filter(({ status }) => status === 'alive').length,
    ...{ heard, events, warnings, notified, peakBytes: process.resourceUsage().maxRSS * 1024 },
  }),
  announce: () => node.announce(),
  leave: () => node.leave(),
  fillStore: async (count: number, size: number) => {
    for (let key = 0; key < count; key++)
      await node.kv.update(`key-${key}`, register, (held) => held.set(new Uint8Array(randomBytes(size))))
  },
  keyCount: () => node.kv.keys().length,
  subscribe: async (topic: string) => void (await node.topic(topic).subscribe((body) => heard.push(body))),
  publish: (topic: string, body: number) => node.topic(topic).publish(body),
  broadcast: (body: number) => node.broadcast(body, { to: 'all' }),
  broadcastBytes: (size: number) => node.broadcast(new Uint8Array(size).fill(0xff), { to: 'all' }),
  block: (ms: number) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  send: (to: string, count: number, size: number) =>
    outcomes(count, (index) => node.send(to, size > 0 ? new Uint8Array(size + index).fill(0xff) : index)),
  notify: (to: string, count: number) => outcomes(count, (index) => node.notify(to, 'count', { index })),
  /** With a signal, each call needs memory of its own. */
  notifySingly: (to: string, count: number) => {
    const { signal } = new AbortController()
    return outcomes(count, (index) => node.notify(to, 'count', { index }, { signal }))
  },
  request: (to: string, count: number, size: number) => {
    const body = new Uint8Array(size)
    return outcomes(count, async () => void (await node.request(to, 'echo', body)))
  },
  /** Moves the listener to a slow loop over `messages()`. */
  readSlowly: () => {
    node.off('message', listener)
    void (async () => {
      for await (const message of node.messages()) await setImmediate(listener(message))
    })()
  },
  joinRing: async () => void (await node.ring('work').join()),
  requestRing: (count: number) => outcomes(count, (index) => node.ring('work').request(`key-${index}`, 'echo', index)),
  askOwnRing: async (forMs: number) => {
    const ring = node.ring('own')
    await ring.join()
    for (const end = Date.now() + forMs; Date.now() < end;) await ring.request('key', 'echo', 1)
  },
}

process.on('disconnect', () => process.exit())
process.on('message', async ({ id, name, args }: { id: number; name: keyof typeof commands; args: never[] }) => {
  const result = await (commands[name] as (...args: never[]) => unknown)(...args)
  process.send!({ id, result })
})
process.send!({ id: 0 })
