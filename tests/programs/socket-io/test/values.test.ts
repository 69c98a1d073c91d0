// Goal: a value reaches the clients of other servers as it reaches those of the server that emits it, with either
// parser. Method: Socket.IO itself defines what a local client gets. The Redis adapter is run beside ours, and its
// deviations are listed.
import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { both, comparisonWith, flush } from '../src/deployment.ts'
import { PARSERS, VALUES } from '../src/values.ts'

const compare = comparisonWith('redis')

/**
 * The values that the Redis adapter changes on their way to other servers, because it passes them through its own
 * MessagePack encoding.
 */
const CHANGED_BY_REDIS: Record<string, readonly string[]> = {
  default: ['invalid Date', 'Float32Array', 'DataView'],
  msgpack: [
    'undefined',
    'undefined in an object',
    'undefined in an array',
    'Uint8Array',
    'Float32Array',
    'ArrayBuffer',
    'DataView',
  ],
}

const byName = (events: readonly unknown[][]) => Object.fromEntries(events.map(([name, ...args]) => [name, args]))

const differences = (a: Record<string, unknown>, b: Record<string, unknown>) =>
  Object.keys(VALUES).filter((name) => !isDeepStrictEqual(a[name], b[name]))

describe.each(Object.entries(PARSERS))('with the %s parser', (parserName, parser) => {
  it.each(['emit', 'emitWithAck'] as const)(
    '%s delivers the same values to remote and local clients',
    async (method) => {
      const { ours, theirs } = await compare(async (deployment) => {
        const [a, b] = await deployment.three(parser, parser)
        const all = a.io.to([a.client.id, b.client.id]).timeout(20_000)
        for (const [name, make] of Object.entries(VALUES)) {
          if (method === 'emitWithAck') for (const { client } of [a, b]) client.answer(name)
          await all[method](name, make())
        }
        await flush(a.io, [a.client, b.client])
        return { local: byName(a.client.events), remote: byName(b.client.events) }
      })
      expect(Object.keys(theirs.local)).toEqual(Object.keys(VALUES))
      expect(ours).toStrictEqual({ local: theirs.local, remote: theirs.local })
      expect(differences(theirs.local, theirs.remote)).toEqual(CHANGED_BY_REDIS[parserName])
    },
  )

  it('returns the same acknowledgement values from remote and local clients', async () => {
    const { ours, theirs } = await compare(async (deployment) => {
      const [a, b] = await deployment.three(parser, parser)
      const answers = { local: {} as Record<string, unknown>, remote: {} as Record<string, unknown> }
      for (const [name, make] of Object.entries(VALUES)) {
        b.client.answer(name, make(), 'only the first argument counts')
        answers.local[name] = await b.io.to(b.client.id).timeout(20_000).emitWithAck(name)
        answers.remote[name] = await a.io.to(b.client.id).timeout(20_000).emitWithAck(name)
      }
      return answers
    })
    expect(ours).toStrictEqual({ local: theirs.local, remote: theirs.local })
  })

  it('clients receive the same values from an emitter as from a server', async () => {
    const { ours, theirs } = await compare(async (deployment) => {
      const site = await deployment.server(parser)
      const client = await deployment.client(site, parser)
      const sendAll = async (sender: { emit(name: string, ...args: unknown[]): unknown }) => {
        for (const [name, make] of Object.entries(VALUES)) sender.emit(name, make())
        await flush(sender, [client])
        return byName(client.events.splice(0))
      }
      const emitter = await deployment.emitter()
      // The first round is emitted before our emitter knows the servers.
      return { early: await sendAll(emitter), late: await sendAll(emitter), local: await sendAll(site.io) }
    })
    expect(ours).toStrictEqual({ early: theirs.local, late: theirs.local, local: theirs.local })
  })

  it('passes socket.data and the arguments of serverSideEmit as JSON, except that it keeps binary data', async () => {
    const { ours, theirs } = await compare(async (deployment) => {
      const [a, b, c] = await deployment.three(parser, parser)
      const heard: Record<string, unknown> = {}
      b.io.on('echo', (name, value, answer) => {
        heard[name] = value
        answer(VALUES[name]!())
      })
      await c.io.close()
      await expect.poll(() => a.io.of('/').adapter.serverCount()).toBe(2)
      const outcome: Record<string, unknown> = {}
      for (const [name, make] of Object.entries(VALUES)) {
        b.socket.data = { value: make() }
        const [remote] = await a.io.in(b.client.id).fetchSockets()
        const [answer] = await a.io.serverSideEmitWithAck('echo', name, make())
        outcome[name] = { data: remote!.data.value, argument: heard[name], answer }
      }
      return outcome
    })
    const binary = ['Buffer', 'empty Buffer', 'Uint8Array', 'Float32Array', 'ArrayBuffer', 'DataView', 'nested binary']
    expect(differences(ours, theirs)).toEqual([...binary, 'toJSON with binary'])
    const bytes = VALUES.Buffer!()
    expect(ours.Buffer).toEqual({ data: bytes, argument: bytes, answer: bytes })
  })

  it('passes remote events to listeners of outgoing packets', async () => {
    const outcomes = await compare(async (deployment) => {
      const [a, b] = await deployment.three(parser, parser)
      const outgoing: unknown[] = []
      b.socket.onAnyOutgoing((...event) => outgoing.push(event))
      a.io.emit('news', { text: 'é' }, Buffer.from([1]))
      a.io.emit(7 as never, 'a numeric name')
      await flush(a.io, [b.client])
      return outgoing
    })
    expect(outcomes).toEqual(both([['news', { text: 'é' }, Buffer.from([1])], [7, 'a numeric name'], ['flush']]))
  })
})

it('preserves a Date for msgpack clients when the sending server uses the default parser', async () => {
  const outcomes = await compare(async (deployment) => {
    const [plain, packed] = [await deployment.server(), await deployment.server(PARSERS.msgpack)]
    const clients = [await deployment.client(plain), await deployment.client(packed, PARSERS.msgpack)]
    for (const { io } of [plain, packed]) {
      io.emit('at', new Date(0))
      await flush(io, clients)
    }
    return clients.map(({ events }) => events.map(([, date]) => date))
  })
  const text = '1970-01-01T00:00:00.000Z'
  expect(outcomes).toEqual(
    both([
      [text, text],
      [new Date(0), new Date(0)],
    ]),
  )
})
