// Goal: nothing is lost while servers start and close. Method: the same scenario with the Redis adapter and with ours.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { both, comparisonWith, flush, range } from '../src/deployment.ts'

const compare = comparisonWith('redis')

it('delivers events that disconnect handlers emit after io.close()', async () => {
  const outcomes = await compare(async (deployment) => {
    const closing = await deployment.server({}, (io) =>
      io.on('connection', (socket) =>
        socket.on('disconnect', async () => {
          io.emit('leaving')
          await sleep(20)
          io.emit('left')
          io.of('/audit').emit('logged')
          io.serverSideEmit('recount')
        }),
      ),
    )
    let recounts = 0
    const staying = await deployment.server({}, (io) => {
      io.on('recount', () => recounts++)
      io.of('/audit')
    })
    await Promise.all(range(10).map(() => deployment.client(closing)))
    const [watcher, auditor] = [await deployment.client(staying), await deployment.client(staying, {}, '/audit')]
    await closing.io.close()
    await expect.poll(() => recounts).toBe(10)
    await flush(closing.io, [watcher])
    await flush(closing.io.of('/audit'), [auditor])
    return { watcher: watcher.names, auditor: auditor.names, servers: await staying.io.of('/').adapter.serverCount() }
  })
  const ten = (name: string) => range(10).map(() => name)
  expect(outcomes).toEqual(both({ watcher: [...ten('leaving'), ...ten('left')], auditor: ten('logged'), servers: 1 }))
})

it('delivers events that a new server emits in its first event loop turn to every client', async () => {
  const outcomes = await compare(async (deployment) => {
    const clients = (await deployment.three()).map(({ client }) => client)
    for (const number of range(4)) {
      const { io } = await deployment.server({}, (io) => io.emit('started', number))
      await flush(io, clients)
    }
    return clients.map(({ events }) => events)
  })
  expect(outcomes).toEqual(both(range(3).map(() => range(4).map((number) => ['started', number]))))
})

it('reaches the first client of a new server from every other server', async () => {
  const outcomes = await compare(async (deployment) => {
    const sites = [await deployment.server(), await deployment.server()]
    const heard: number[] = []
    for (const _ of range(4)) {
      const site = await deployment.server({}, (io) =>
        io.on('connection', () => {
          for (const other of sites) other.io.emit('welcome')
        }),
      )
      const client = await deployment.client(site)
      // In both adapters, a response is ordered after the server's earlier events.
      await site.io.fetchSockets()
      await flush(site.io, [client])
      heard.push(client.events.length)
      sites.push(site)
    }
    return heard
  })
  expect(outcomes).toEqual(both([2, 3, 4, 5]))
})

it('counts servers that start at the same time as soon as their clients are connected', async () => {
  const outcomes = await compare(async (deployment) => {
    await deployment.server()
    const sites = await Promise.all(range(4).map(() => deployment.server()))
    await Promise.all(sites.map((site) => deployment.client(site)))
    const counts = await Promise.all(sites.map(async ({ io }) => (await io.fetchSockets()).length))
    return { counts, warnings: sites.flatMap(({ connection }) => connection.warnings) }
  })
  expect(outcomes).toEqual(both({ counts: [4, 4, 4, 4], warnings: [] }))
})

it('does not wait for a server whose process was killed', async () => {
  const outcomes = await compare(async (deployment) => {
    const [a, killed] = [await deployment.process(), await deployment.process()]
    const client = await deployment.client(a)
    await deployment.client(killed)
    expect(await a.call('socketIds')).toHaveLength(2)
    await killed.kill()
    // Redis has to notice that the subscriber has gone.
    if (deployment.backend === 'redis') await expect.poll(() => a.call('serverCount')).toBe(1)
    client.answer('who', 'survivor')
    return Promise.all([
      a.call('socketIds').then(({ length }) => length),
      a.call('ask', 1),
      a.call('emitWithAck', 'who'),
    ])
  })
  expect(outcomes).toEqual(both([1, [], ['survivor']]))
})
