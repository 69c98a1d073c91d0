// Goal: a call that crosses the close of an idle connection is delivered once. Method: a pair on virtual time. One run
// finds the moment of the close, and its repetitions each add a call near that moment.
import { MessagingCore } from '@hearsay/messaging/src/calls/core.ts'
import { World } from '@hearsay/simulator'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { advance, finish, runUntil } from '@hearsay/test-kit/simulation/time.ts'
import { Keyring } from '@hearsay/wire'
import { expect, it } from 'vitest'
import { Network, Process } from '../src/messaging/network.ts'

/** docs/contributing/wire-formats.md, "Closing". */
const IDLE_MS = 60_000
const body = { format: 0, bytes: new Uint8Array(1) }

/** Returns a pair whose connection was last used ten seconds ago. */
async function connectedPair(latencyMs: number) {
  const world = new World({ seed: varied() })
  const network = new Network(world, { latencyMs, pieceBytes: 65_536 })
  const receivers: string[] = []
  const start = (name: string, peer: string): MessagingCore => {
    const process = new Process(world, name, 0)
    process.view.add(peer)
    network.processes.set(name, process)
    const messaging = new MessagingCore(network.host(process, { keyring: new Keyring([]) }), {
      system: process.system,
      onMessages: (messages) => {
        while (messages.next()) receivers.push(name)
      },
    })
    messaging.handle('echo', (request) => {
      receivers.push(name)
      return request
    })
    return messaging
  }
  const members = { a: start('a', 'b'), b: start('b', 'a') }
  await finish(world, 'the first call', members.a.send('b', body))
  await advance(world, 10_000)
  receivers.length = 0
  return { world, members, receivers }
}

async function closeAtMs(latencyMs: number): Promise<number> {
  const { world, members } = await connectedPair(latencyMs)
  const sentBytes = (): number => members.a.metrics().bytesSent + members.b.metrics().bytesSent
  const before = sentBytes()
  await runUntil(world, () => sentBytes() > before, IDLE_MS)
  const atMs = world.now
  await advance(world, 4 * latencyMs)
  expect([members.a.connected(), members.b.connected()]).toEqual([[], []])
  return atMs
}

it.each([0.5, 5, 50, 300].map((latencyMs) => ({ latencyMs })))(
  'a call that crosses an idle close arrives once: %j',
  async ({ latencyMs }) => {
    const atMs = await closeAtMs(latencyMs)
    for (let latencies = -2; latencies <= 5; latencies += 0.25)
      for (const [from, to] of [['a', 'b'] as const, ['b', 'a'] as const])
        for (const kind of ['send', 'request']) {
          const { world, members, receivers } = await connectedPair(latencyMs)
          await advance(world, atMs + latencies * latencyMs - world.now)
          const call = kind === 'send' ? members[from].send(to, body) : members[from].request(to, 'echo', body)
          const code = await finish<unknown>(world, 'the call', call).then(
            () => undefined,
            (error) => error.code ?? error,
          )
          await advance(world, IDLE_MS)
          const where = { latencies, from, kind }
          expect({ ...where, code, receivers }).toEqual({ ...where, code: undefined, receivers: [to] })
        }
  },
)
