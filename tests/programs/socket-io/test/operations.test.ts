// Goal: each operation of Socket.IO has the same outcome as with the Redis adapter. Method: the same scenario with
// both, on three servers.
import { expect, it } from 'vitest'
import { both, comparisonWith, flush, type Pair, range } from '../src/deployment.ts'

const compare = comparisonWith('redis')

const clientsOf = (pairs: readonly Pair[]) => pairs.map(({ client }) => client)

/** Numeric rooms are common, although Socket.IO's types allow only strings. */
const SEVEN = 7 as unknown as string

it('a broadcast selects clients by rooms, excluded rooms and flags', async () => {
  const outcomes = await compare(async (deployment) => {
    const pairs = await deployment.three()
    const [a, b, c] = pairs
    a.socket.join('red')
    b.socket.join(['red', 'blue', SEVEN, 'a#b*'])
    c.socket.join(['blue', '7'])
    a.io.emit('all')
    a.io.to('red').emit('red')
    a.io.to(['red', 'blue']).emit('either')
    a.io.to('blue').except('red').emit('blue only')
    a.io.except([a.client.id, SEVEN]).emit('except')
    a.io.to(SEVEN).emit('number')
    a.io.to('7').emit('digit')
    a.io.to('a#b*').emit('punctuation')
    a.io.to(c.client.id).emit('by id')
    a.io.to('nobody').emit('empty room')
    a.io.to(undefined as never).emit('undefined room')
    a.io.to([]).emit('no rooms')
    a.io.local.emit('local')
    a.socket.broadcast.emit('others')
    a.socket.to('red').compress(false).emit('others in red')
    a.io.send('text')
    await flush(a.io, clientsOf(pairs))
    return pairs.map(({ client }) => client.names.join(', '))
  })
  expect(outcomes).toEqual(
    both([
      'all, red, either, no rooms, local, message',
      'all, red, either, number, punctuation, no rooms, others, others in red, message',
      'all, either, blue only, except, digit, by id, no rooms, others, message',
    ]),
  )
})

it('delivers a volatile event to an idle client, and drops it for a busy one', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b, c] = await deployment.three()
    // A connection is busy while a write is in progress.
    Object.assign(c.socket.conn.transport, { writable: false })
    const heard = b.client.next('position')
    a.io.volatile.emit('position', 1)
    await heard
    await a.io.fetchSockets()
    Object.assign(c.socket.conn.transport, { writable: true })
    await flush(a.io, [b.client, c.client])
    return [b.client.events, c.client.events]
  })
  expect(outcomes).toEqual(both([[['position', 1]], []]))
})

it('sends arguments with the values that they had at the time of emit(), including to polling clients', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b] = await deployment.three({}, { transports: ['polling'] })
    const state = { count: 0, bytes: Buffer.from([0]) }
    for (const count of range(3)) {
      state.count = count
      state.bytes[0] = count
      a.io.to(b.client.id).emit('state', state)
    }
    await flush(a.io, [b.client])
    return b.client.events
  })
  expect(outcomes).toEqual(both(range(3).map((count) => ['state', { count, bytes: Buffer.from([count]) }])))
})

it('collects client acknowledgements, and returns the partial results on a timeout', async () => {
  const outcomes = await compare(async (deployment) => {
    const pairs = await deployment.three()
    const [a, b] = pairs
    for (const [index, { client }] of pairs.entries()) client.answer('everyone', index)
    b.client.answer('one', 'from b')
    const [remote] = await a.io.in(b.client.id).fetchSockets()
    return {
      everyone: (await a.io.timeout(20_000).emitWithAck('everyone')).sort(),
      others: (await a.socket.broadcast.timeout(20_000).emitWithAck('everyone')).sort(),
      nobody: await a.io.to('nobody').timeout(20_000).emitWithAck('everyone'),
      remoteSocket: await remote!.timeout(20_000).emitWithAck('one'),
      late: await a.io
        .timeout(2000)
        .emitWithAck('one')
        .catch(({ message, responses }) => ({ message, responses })),
    }
  })
  const late = { message: 'operation has timed out', responses: ['from b'] }
  expect(outcomes).toEqual(both({ everyone: [0, 1, 2], others: [1, 2], nobody: [], remoteSocket: 'from b', late }))
})

it('completes a local broadcast with an acknowledgement, where the Redis adapter waits for other servers', async () => {
  const outcomes = await compare(async (deployment) => {
    const pairs = await deployment.three()
    for (const [index, { client }] of pairs.entries()) client.answer('who', index)
    return pairs[0].io.local
      .timeout(2000)
      .emitWithAck('who')
      .catch(({ message }) => message)
  })
  expect(outcomes).toEqual({ ours: [0], theirs: 'operation has timed out' })
})

it('1,500 acknowledgements that one client never sends do not block other operations', async () => {
  const outcomes = await compare(
    async (deployment) => {
      const [a, b, c] = await deployment.three()
      const answering = await deployment.client(b)
      answering.answer('ping', 'pong')
      for (const { io } of [b, c]) io.on('ping', (answer) => answer('server'))
      const silent = a.io.to(b.client.id).timeout(60_000)
      for (const _ of range(1500)) silent.emit('ignored', () => {})
      const [ack, sockets, servers] = await Promise.all([
        a.io.to(answering.id).timeout(20_000).emitWithAck('ping'),
        a.io.fetchSockets(),
        a.io.serverSideEmitWithAck('ping'),
      ])
      await flush(a.io, [b.client])
      return { ack, sockets: sockets.length, servers, ignored: b.client.events.length }
    },
    { sequentially: true },
  )
  expect(outcomes).toEqual(both({ ack: ['pong'], sockets: 4, servers: ['server', 'server'], ignored: 1500 }))
})

it('1,500 requests that a server never answers do not block other operations', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a] = await deployment.three()
    for (const _ of range(1500)) a.io.serverSideEmit('ignored', () => {})
    return (await a.io.fetchSockets()).length
  })
  expect(outcomes).toEqual(both(3))
})

it('socketsJoin, socketsLeave and disconnectSockets apply to the sockets of all servers', async () => {
  const outcomes = await compare(async (deployment) => {
    const pairs = await deployment.three()
    const [a, b, c] = pairs
    const rooms = async () => {
      await a.io.fetchSockets()
      return pairs.map(({ socket }) => [...socket.rooms].filter((room) => room !== socket.id))
    }
    a.io.socketsJoin('all')
    a.io.except(a.client.id).socketsJoin(['remote', SEVEN])
    a.io.local.socketsJoin('local')
    const joined = await rooms()
    const allRooms = await (a.io.of('/').adapter as unknown as { allRooms(): Promise<Set<string>> }).allRooms()
    a.io.in(SEVEN).socketsLeave(['all', SEVEN])
    const [remote] = await a.io.in(b.client.id).fetchSockets()
    remote!.join('own')
    remote!.leave('remote')
    const left = await rooms()
    const reasons = [b, c].map(({ client }) => client.next('disconnect'))
    a.io.to('remote').emit('goodbye')
    a.io.in('remote').disconnectSockets(true)
    remote!.disconnect()
    const disconnected = (await Promise.all(reasons)).map(([reason]) => reason)
    return { joined, roomCount: allRooms.size, left, disconnected, last: c.client.names, stays: a.socket.connected }
  })
  expect(outcomes).toEqual(
    both({
      joined: [['local', 'all'], ...range(2).map(() => ['all', 'remote', 7])].map((rooms) =>
        expect.arrayContaining(rooms),
      ),
      roomCount: 7,
      left: [expect.arrayContaining(['all', 'local']), ['own'], ['remote']],
      disconnected: ['io server disconnect', 'io server disconnect'],
      last: ['goodbye'],
      stays: true,
    }),
  )
})

it('fetchSockets returns remote sockets without the session store of their handshake', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b] = await deployment.three(
      {},
      { auth: { token: 't' }, query: { v: '2' }, extraHeaders: { cookie: 'c=1' } },
    )
    const sessionStore: Record<string, unknown> = {}
    sessionStore.self = sessionStore
    Object.assign(b.socket.handshake, { sessionStore })
    b.socket.data = { user: 5 }
    b.socket.join(SEVEN)
    const [remote, ...others] = await a.io.in(SEVEN).fetchSockets()
    const { sessionStore: _, ...handshake } = b.socket.handshake as typeof b.socket.handshake & { sessionStore: object }
    expect(remote!.handshake).toEqual(handshake)
    expect(remote!.rooms).toEqual(b.socket.rooms)
    const counts = [others, await a.io.local.fetchSockets(), await a.io.except(SEVEN).fetchSockets()]
    return { data: remote!.data, cookie: remote!.handshake.headers.cookie, counts: counts.map(({ length }) => length) }
  })
  expect(outcomes).toEqual(both({ data: { user: 5 }, cookie: 'c=1', counts: [0, 1, 2] }))
})

it('serverSideEmit reaches other servers, and returns the partial responses on a timeout', async () => {
  const outcomes = await compare(async (deployment) => {
    const pairs = await deployment.three()
    const [a, b, c] = pairs
    const heard = pairs.map((): unknown[] => [])
    for (const [index, { io }] of pairs.entries()) io.on('note', (...args) => heard[index]!.push(args))
    b.io.on('ask', (answer) => {
      answer('first')
      answer('second')
    })
    c.io.on('ask', (answer) => answer())
    b.io.on('half', (answer) => answer('b'))
    a.io.serverSideEmit('note', 1, { two: [2] })
    const answers = (await a.io.serverSideEmitWithAck('ask')).sort()
    const late = await a.io.serverSideEmitWithAck('half').catch(({ message, responses }) => ({ message, responses }))
    return { heard, answers, late }
  })
  expect(outcomes).toEqual(
    both({
      heard: [[], [[1, { two: [2] }]], [[1, { two: [2] }]]],
      answers: ['first', undefined],
      late: { message: 'timeout reached: only 1 responses received out of 2', responses: ['b'] },
    }),
  )
})

it('events that a server emits before responding are delivered before its response', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b, c] = await deployment.three()
    const order: string[] = []
    a.io.on('progress', () => order.push('progress'))
    b.io.on('work', (answer) => {
      b.io.serverSideEmit('progress')
      answer()
    })
    c.io.on('work', (answer) => answer())
    for (const _ of range(20)) {
      await a.io.serverSideEmitWithAck('work')
      order.push('answer')
    }
    return order
  })
  expect(outcomes).toEqual(both(range(20).flatMap(() => ['progress', 'answer'])))
})

it('isolates namespaces, including dynamic ones that are removed and recreated', async () => {
  const outcomes = await compare(async (deployment) => {
    const start = () => deployment.server({ cleanupEmptyChildNamespaces: true }, (io) => io.of(/^\/team-\d$/))
    const [a, b] = [await start(), await start()]
    const main = await deployment.client(b)
    const [first, second] = [await deployment.client(b, {}, '/team-1'), await deployment.client(b, {}, '/team-2')]
    await b.connection.subscribed()
    a.io.of('/team-1').emit('one')
    a.io.of('/team-2').emit('two')
    a.io.of('/team-3').emit('nobody')
    await flush(a.io.of('/team-1'), [first])
    first.socket.disconnect()
    await expect.poll(() => b.io._nsps.has('/team-1')).toBe(false)
    const again = await deployment.client(b, {}, '/team-1')
    for (const { connection } of [a, b]) await connection.subscribed()
    again.answer('again', 'yes')
    const answers = await a.io.of('/team-1').timeout(20_000).emitWithAck('again')
    const absent = await a.io.of('/team-3').fetchSockets()
    await flush(a.io.of('/team-2'), [second])
    await flush(a.io, [main])
    return { names: [main, first, second, again].map(({ names }) => names), answers, absent }
  })
  expect(outcomes).toEqual(both({ names: [[], ['one'], ['two'], ['again']], answers: ['yes'], absent: [] }))
})
