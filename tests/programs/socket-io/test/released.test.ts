// Goal: a rolling upgrade from a released adapter works. Method: one released server and two current ones, tested in
// both directions.

import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { flush, withHearsay } from '../src/deployment.ts'

it.each([RELEASE])('every operation works between the adapter of %s and the current one', (release) =>
  withHearsay(async (deployment) => {
    const servers = [await deployment.process(), await deployment.process({}, release), await deployment.process()]
    for (const server of servers) await expect.poll(() => server.call('serverCount')).toBe(3)
    const clients = await Promise.all(servers.map((server) => deployment.client(server)))
    for (const [index, client] of clients.entries()) client.answer('who', [index, Buffer.from([index])])
    const bytes = Buffer.from([1, 2])

    for (const [index, server] of servers.entries()) {
      await server.call('socketsJoin', 'room')
      await server.call('emitTo', 'room', 'news', { bytes })
      await server.call('socketsLeave', 'room')
      await server.call('emitTo', 'room', 'nobody')
      await server.call('note', index)
      await flush(server, clients)
      for (const { events } of clients) expect(events.splice(0)).toEqual([['news', { bytes }]])
      expect(await server.call('socketIds')).toEqual(clients.map(({ id }) => id).sort())
      expect(await server.call('ask', bytes)).toEqual([bytes, bytes])
      expect((await server.call('emitWithAck', 'who')).sort()).toEqual([0, 1, 2].map((n) => [n, Buffer.from([n])]))
      for (const { events } of clients) events.length = 0
    }

    const emitter = await deployment.emitter()
    emitter.emit('from an emitter', bytes)
    emitter.serverSideEmit('note', 'emitter')
    await flush(emitter, clients)
    for (const { events } of clients) expect(events).toEqual([['from an emitter', bytes]])
    const states = await Promise.all(servers.map((server) => server.call('state')))
    expect(states.map(({ heard }) => heard.join())).toEqual(['1,2,emitter', '0,2,emitter', '0,1,emitter'])
    expect(states.flatMap(({ warnings }) => warnings)).toEqual([])

    const disconnected = clients.slice(0, 2).map((client) => client.next('disconnect'))
    await servers[1]!.call('disconnectSockets', clients[0]!.id)
    await servers[0]!.call('disconnectSockets', clients[1]!.id)
    for (const [reason] of await Promise.all(disconnected)) expect(reason).toBe('io server disconnect')
  }),
)

it.each([RELEASE])('recovers a client that missed an event of the adapter of %s', (release) =>
  withHearsay(async (deployment) => {
    const current = await deployment.process({ connectionStateRecovery: {} })
    const released = await deployment.process({ connectionStateRecovery: {} }, release)
    for (const server of [current, released]) await expect.poll(() => server.call('serverCount')).toBe(2)
    const [client, witness] = [await deployment.client(current), await deployment.client(current)]
    await current.call('socketsJoin', 'room')
    await flush(current, [client, witness])
    await client.drop()
    await released.call('emitTo', 'room', 'missed')
    await flush(released, [witness])
    expect(await client.reconnect(current.url)).toBe(true)
    await expect.poll(() => client.events).toContainEqual(['missed', expect.any(String)])
    expect((await current.call('state')).warnings).toEqual([])
  }),
)
