// Goal: connection state recovery works across servers. Method: the same scenario with the Redis Streams adapter and
// with ours.
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import type { Client } from '../src/client.ts'
import { both, comparisonWith, flush, type Pair, range, withHearsay } from '../src/deployment.ts'
import { PARSERS } from '../src/values.ts'

const compare = comparisonWith('streams')

const RECOVERY = { connectionStateRecovery: {} }

/** The events of a client without their offsets, which each adapter chooses itself. */
const eventsOf = ({ events }: Client) => events.map((event) => event.slice(0, -1))

/** Gives the client an offset, without which it cannot be recovered, and cuts its connection. */
async function interrupt({ io, client, socket }: Pair): Promise<void> {
  await flush(io, [client])
  await client.drop()
  await expect.poll(() => socket.connected).toBe(false)
}

describe.each(Object.entries(PARSERS))('with the %s parser', (_, parser) => {
  it('socket.emit receives its acknowledgement when recovery is enabled', async () => {
    const outcomes = await compare(async (deployment) => {
      const [a] = await deployment.three({ ...RECOVERY, ...parser }, parser)
      a.client.answer('ask', 'yes')
      return [
        await a.socket.timeout(5000).emitWithAck('ask', 1),
        await a.io.to(a.client.id).timeout(5000).emitWithAck('ask', 2),
      ]
    })
    expect(outcomes).toEqual(both(['yes', ['yes']]))
  })

  it.each(['the same', 'another'])('restores the session and the missed events on %s server', async (which) => {
    const outcomes = await compare(async (deployment) => {
      const [a, b, c] = await deployment.three({ ...RECOVERY, ...parser }, parser)
      const { id } = a.client
      a.socket.join(['red', 7 as never])
      a.socket.data = { user: 'u', since: new Date(9), key: Buffer.from([1]) }
      await interrupt(a)
      c.io.emit('all', { n: 1 })
      c.io.to('red').emit('room', 'text')
      c.io.to(7 as never).emit('number')
      c.io.to(id).emit('own', Buffer.from([2]))
      c.io.to('blue').emit('other room')
      c.io.except('red').emit('excepted')
      c.io.of('/other').emit('other namespace')
      await flush(c.io, [b.client])
      const target = which === 'another' ? b : a
      const recovered = await a.client.reconnect(target.url)
      c.io.to('red').emit('afterwards')
      await flush(c.io, [a.client])
      const { data, rooms } = target.io.sockets.sockets.get(a.client.id)!
      const events = eventsOf(a.client).filter(([name]) => name !== 'flush')
      return { recovered, sameId: a.client.id === id, data: { ...data, key: [...data.key] }, rooms: rooms.size, events }
    })
    const events = [['all', { n: 1 }], ['room', 'text'], ['number'], ['own', Buffer.from([2])], ['afterwards']]
    const data = { user: 'u', since: new Date(9), key: [1] }
    expect(outcomes).toEqual(both({ recovered: true, sameId: true, data, rooms: 3, events }))
  })
})

it('replays events that were written to a connection that had already failed', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b, c] = await deployment.three(RECOVERY)
    await flush(c.io, [a.client])
    a.client.socket.io.engine.removeAllListeners('data')
    for (const [number, { io }] of [a, b, c].entries()) {
      io.emit('lost', number)
      await flush(io, [b.client, c.client])
    }
    await a.client.drop()
    await expect.poll(() => a.socket.connected).toBe(false)
    const recovered = await a.client.reconnect(b.url)
    await flush(b.io, [a.client])
    return { recovered, lost: eventsOf(a.client).filter(([name]) => name === 'lost') }
  })
  expect(outcomes).toEqual(both({ recovered: true, lost: range(3).map((number) => ['lost', number]) }))
})

it('recovers after a deploy has replaced every server', async () => {
  const outcomes = await compare(async (deployment) => {
    const old = await deployment.three(RECOVERY)
    const { client, io } = old[0]
    await flush(io, [client])
    const disconnected = client.next('disconnect')
    await io.close()
    await disconnected
    old[1].io.emit('during the deploy')
    await flush(old[1].io, [old[2].client])
    // Servers that start together must not copy each other's empty state.
    const fresh = (await Promise.all(range(3).map(() => deployment.server(RECOVERY))))[2]!
    const witness = await deployment.client(fresh)
    for (const { io, connection } of old) {
      if (io !== old[0].io) await io.close()
      await connection.close()
    }
    fresh.io.emit('after the deploy')
    await flush(fresh.io, [witness])
    const recovered = await client.reconnect(fresh.url)
    await flush(fresh.io, [client])
    return { recovered, names: client.names.filter((name) => name !== 'flush') }
  })
  expect(outcomes).toEqual(both({ recovered: true, names: ['during the deploy', 'after the deploy'] }))
})

it('a server that is paused between two reads of the stream receives the first event', async () => {
  const outcomes = await compare(async (deployment) => {
    const [sender, paused] = [await deployment.process(RECOVERY), await deployment.process(RECOVERY)]
    const client = await deployment.client(paused)
    paused.pause()
    // A read of the Streams adapter blocks for 500 ms.
    await sleep(700)
    await sender.emit('first')
    await sleep(100)
    paused.resume()
    await flush(sender, [client])
    return client.names
  })
  expect(outcomes).toEqual(both(['first']))
})

it('recovers a client that disconnected before its server was killed, but not one that was still connected', async () => {
  const outcomes = await compare(async (deployment) => {
    const [killed, other] = [await deployment.process(RECOVERY), await deployment.process(RECOVERY)]
    const [early, late, witness] = [
      await deployment.client(killed),
      await deployment.client(killed),
      await deployment.client(other),
    ]
    await flush(killed, [early, late, witness])
    await early.drop()
    await expect.poll(async () => (await killed.call('state')).localSockets).toBe(1)
    await killed.emit('last words')
    await flush(killed, [witness])
    const disconnected = late.next('disconnect')
    await killed.kill()
    await disconnected
    const recovered = [await early.reconnect(other.url), await late.reconnect(other.url)]
    await flush(other, [early])
    return { recovered, names: early.names.filter((name) => name !== 'flush') }
  })
  expect(outcomes).toEqual(both({ recovered: [true, false], names: ['last words'] }))
})

it('starts a new session after a deliberate disconnect, an unknown offset, or an expired session', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b, c] = await deployment.three({ connectionStateRecovery: { maxDisconnectionDuration: 1000 } })
    await flush(a.io, [a.client])
    const disconnected = a.client.next('disconnect')
    a.socket.disconnect(true)
    await disconnected
    const deliberate = await a.client.reconnect(b.url)
    await interrupt(b)
    Object.assign(b.client.socket, { _lastOffset: 'unknown.1' })
    const unknown = await b.client.reconnect(c.url)
    await interrupt(c)
    await sleep(1500)
    return [deliberate, unknown, await c.client.reconnect(a.url)]
  })
  expect(outcomes).toEqual(both([false, false, false]))
})

it('starts a new session when the client missed more events than the log keeps', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b] = await deployment.three(RECOVERY)
    await interrupt(a)
    for (const number of range(10_500)) b.io.to('nobody').emit('filler', number)
    await flush(b.io, [b.client])
    return a.client.reconnect(b.url)
  })
  expect(outcomes).toEqual(both(false))
})

// The Streams adapter cannot be the reference here: it loses what is emitted while it restores a session.
it.each([true, false])(
  'delivers each event once and in order to a client that changes servers under load (skipMiddlewares: %s)',
  async (skipMiddlewares) => {
    const { recoveries, heard, count } = await withHearsay(async (deployment) => {
      const pairs = await deployment.three({ connectionStateRecovery: { skipMiddlewares } })
      for (const { io } of pairs) io.use((_socket, next) => void sleep(5).then(() => next()))
      const { client } = pairs[0]
      const senders = [...pairs.map(({ io }) => io), await deployment.emitter()]
      await flush(senders[3]!, [client])
      let count = 0
      let isMoving = true
      const emitting = (async () => {
        for (; isMoving; await (count % 3 === 0 ? sleep(5) : nextTurn())) {
          for (const [index, sender] of senders.entries()) sender.emit('tick', index, count)
          count++
        }
      })()
      const recoveries: boolean[] = []
      for (const move of range(15)) {
        if (move % 3 !== 0) await client.next('tick')
        await client.drop()
        const { sockets } = pairs[move % 3]!.io.sockets
        await expect.poll(() => sockets.size).toBe(move % 3 === 0 ? 0 : 1)
        recoveries.push(await client.reconnect(pairs[(move + 1) % 3]!.url))
      }
      isMoving = false
      await emitting
      for (const sender of senders) await flush(sender, [client])
      const heard = senders.map((_, index) =>
        client.events.filter(([, from]) => from === index).map(([, , tick]) => tick),
      )
      return { recoveries, heard, count }
    })
    expect(recoveries).toEqual(range(15).map(() => true))
    expect(heard).toEqual(range(4).map(() => range(count)))
  },
)
