// Goal: the emitter behaves like `@socket.io/redis-emitter`, and does not count as a server. Method: the same calls on
// both.
import { expect, it } from 'vitest'
import { both, comparisonWith, flush } from '../src/deployment.ts'

const compare = comparisonWith('redis')

it('the emitter selects clients by namespace, rooms and excluded rooms', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, b, c] = await deployment.three()
    c.io.of('/admin')
    await c.connection.subscribed()
    const admin = await deployment.client(c, {}, '/admin')
    a.socket.join('red')
    b.socket.join(['red', 'blue', 7 as never])
    const emitter = await deployment.emitter()
    const red = emitter.to('red')
    const returned = emitter.emit('all')
    red.except('blue').emit('red only')
    red.emit('red')
    red.in([c.client.id]).compress(false).emit('red or c')
    emitter.except(['red']).emit('not red')
    emitter.to(7 as never).emit('number')
    emitter.of('admin').emit('without a slash')
    emitter.of('/admin').emit('with a slash')
    await flush(emitter, [a.client, b.client, c.client])
    await flush(emitter.of('/admin'), [admin])
    const heard = admin.next('volatile')
    emitter.of('/admin').volatile.emit('volatile')
    await heard
    return { returned, names: [a.client, b.client, c.client, admin].map(({ names }) => names.join(', ')) }
  })
  const names = [
    'all, red only, red, red or c',
    'all, red, red or c, number',
    'all, red or c, not red',
    'without a slash, with a slash, volatile',
  ]
  expect(outcomes).toEqual(both({ returned: true, names }))
})

it('the emitter supports socketsJoin, socketsLeave, disconnectSockets and serverSideEmit', async () => {
  const outcomes = await compare(async (deployment) => {
    const pairs = await deployment.three()
    const [, b, c] = pairs
    const heard: unknown[] = []
    for (const { io } of pairs) io.on('reload', (...args) => heard.push(args))
    const emitter = await deployment.emitter()
    const disconnected = c.client.next('disconnect')
    emitter.socketsJoin(['x', 'y'])
    emitter.in(b.client.id).socketsLeave('x')
    emitter.in(c.client.id).disconnectSockets(true)
    emitter.serverSideEmit('reload', { version: 2 })
    await expect.poll(() => heard).toHaveLength(3)
    const rooms = pairs.map(({ socket }) => [...socket.rooms].filter((room) => room !== socket.id))
    return { rooms, heard: heard[0], reason: (await disconnected)[0] }
  })
  expect(outcomes).toEqual(
    both({ rooms: [['x', 'y'], ['y'], []], heard: [{ version: 2 }], reason: 'io server disconnect' }),
  )
})

it('the emitter does not count as a server, and reaches a server that starts later', async () => {
  const outcomes = await compare(async (deployment) => {
    const emitter = await deployment.emitter()
    emitter.emit('before any server')
    const [a, b, c] = await deployment.three()
    for (const { io } of [b, c]) io.on('ping', (answer) => answer('pong'))
    emitter.emit('news')
    await flush(emitter, [a.client, c.client])
    const count = await a.io.of('/').adapter.serverCount()
    return {
      count,
      answers: await a.io.serverSideEmitWithAck('ping'),
      names: c.client.names,
      warnings: c.connection.warnings,
    }
  })
  expect(outcomes).toEqual(both({ count: 3, answers: ['pong', 'pong'], names: ['news'], warnings: [] }))
})

it('the emitter rejects reserved event names and acknowledgement callbacks', async () => {
  const outcomes = await compare(async (deployment) => {
    const emitter = await deployment.emitter()
    return [() => emitter.emit('disconnect'), () => emitter.serverSideEmit('ask', () => {})].map((call) => {
      try {
        return call()
      } catch (error) {
        return (error as Error).message
      }
    })
  })
  const messages = ['"disconnect" is a reserved event name', 'Acknowledgements are not supported']
  expect(outcomes).toEqual(both(messages.map((message) => expect.stringContaining(message))))
})
