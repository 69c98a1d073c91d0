// Large stream messages are compressed and expanded over several turns. The clock advances with each reading, so a
// turn's budget is spent after a fixed number of steps, on any machine.
import { memoryNetwork } from '@hearsay/transport'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Memberlist, type MemberlistOptions, nodeSystem } from '../src/index.ts'
import { Network } from '../src/io/network.ts'

const STATE = Buffer.from(Array.from({ length: 100_000 }, (_, id) => `{"id":${id},"name":"user ${id}"}`).join())
const EMPTY = new Uint8Array(0)

function network(options: Partial<MemberlistOptions> = {}) {
  const transport = memoryNetwork()
  return async (name: string, state: Uint8Array) => {
    const real = nodeSystem()
    const seen = { turns: 0, copies: 0, onTurn: (): unknown => undefined, onState: (): void => {} }
    let readings = 0
    const system = {
      ...real,
      now: () => real.now() + 5 * readings++,
      afterIo: (run: () => void) =>
        real.afterIo(() => {
          seen.turns++
          seen.onTurn()
          run()
        }),
    }
    const member = new Memberlist({ name, transport, system, logger: false, ...options })
    const receive = (bytes: Uint8Array): void => {
      if (STATE.equals(bytes)) seen.copies++
    }
    const localState = (): Uint8Array => {
      seen.onState()
      return state
    }
    member.use({ localState, mergeRemoteState: receive, onMessage: receive })
    onTestFinished(() => member.close())
    await member.start()
    return { member, seen }
  }
}

it.each([
  { holder: 'seed', compression: 'lzw' },
  { holder: 'joiner', compression: 'lzw' },
  { holder: 'joiner', compression: 'snappy' },
] as const)('the state of a $holder crosses with $compression in several turns', async ({ holder, compression }) => {
  const received = vi.spyOn(Network.prototype, 'received')
  onTestFinished(() => received.mockRestore())
  const start = network({ compression })
  const seed = await start('seed', holder === 'seed' ? STATE : EMPTY)
  const joiner = await start('joiner', holder === 'joiner' ? STATE : EMPTY)
  await joiner.member.join([seed.member.address])
  const [sender, receiver] = holder === 'seed' ? [seed, joiner] : [joiner, seed]
  expect(receiver.seen.copies).toBe(1)
  const receivedBytes = received.mock.calls.reduce((sum, [sizeBytes]) => sum + sizeBytes, 0)
  expect(receivedBytes).toBeGreaterThan(STATE.length / 20)
  expect(receivedBytes).toBeLessThan(STATE.length / 2)
  expect(Math.min(sender.seen.turns, receiver.seen.turns)).toBeGreaterThan(4)
})

it('a large message arrives, although its sender has closed the stream before it is expanded', async () => {
  const start = network()
  const [a, b] = [await start('a', EMPTY), await start('b', EMPTY)]
  await a.member.join([b.member.address])
  await a.member.send('b', STATE, { reliable: true })
  await expect.poll(() => b.seen.copies).toBe(1)
})

it('a join fails if the seed closes while it compresses its state', async () => {
  const start = network()
  const [seed, joiner] = [await start('seed', STATE), await start('joiner', EMPTY)]
  seed.seen.onState = () => {
    seed.seen.onTurn = () => seed.member.close()
  }
  expect(await joiner.member.join([seed.member.address])).toMatchObject({ joinedCount: 0 })
  expect(joiner.seen.copies).toBe(0)
})
