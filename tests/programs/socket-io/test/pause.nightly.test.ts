// Goal: a server that is paused for long enough to be declared dead misses nothing. Method: SIGSTOP, with the Redis
// adapter and with ours.
import { setTimeout as sleep } from 'node:timers/promises'
import { it } from 'vitest'
import { both, comparisonWith, flush, range, withHearsay } from '../src/deployment.ts'
import type { ServerProcess } from '../src/server-process.ts'

const compare = comparisonWith('redis')

const PAUSE_MS = 9000

const hasSeenDeath = async (server: ServerProcess) => (await server.call('state')).deaths > 0

it.concurrent('delivers all events in order to a server that was paused', async ({ expect }) => {
  const { ours, theirs } = await compare(async (deployment) => {
    const [sender, paused] = [await deployment.process(), await deployment.process(), await deployment.process()]
    const emitter = await deployment.emitter()
    const [client, banned, local] = [
      await deployment.client(paused),
      await deployment.client(paused),
      await deployment.client(sender),
    ]
    local.answer('who', 'local')
    await flush(emitter, [client])
    let count = 0
    const tick = async () => {
      await sender.emit('tick', count)
      emitter.emit('job', count++)
      await sleep(50)
    }
    const isOurs = deployment.backend === 'hearsay'
    paused.pause()
    const resumeAt = performance.now() + PAUSE_MS
    while (performance.now() < resumeAt || (isOurs && !(await hasSeenDeath(sender)))) await tick()
    await sender.call('socketsJoin', 'late')
    await sender.call('emitTo', 'late', 'joined')
    await sender.call('note', 'while paused')
    await sender.call('disconnectSockets', banned.id)
    // The Redis adapter waits for a paused server until its timeout.
    if (isOurs) {
      const during = [
        sender.call('serverCount'),
        sender.call('socketIds'),
        sender.call('ask', 1),
        sender.call('emitWithAck', 'who'),
      ]
      expect(await Promise.all(during)).toEqual([2, [local.id], [1], ['local']])
    }
    paused.resume()
    for (const _ of range(20)) await tick()
    await expect.poll(() => sender.call('serverCount')).toBe(3)
    for (const _ of range(5)) await tick()
    await expect.poll(() => client.names).toContain('joined')
    for (const each of [sender, emitter]) await flush(each, [client])
    for (const name of ['tick', 'job'])
      expect(client.events.filter(([each]) => each === name).map(([, number]) => number)).toEqual(range(count))
    const { heard, warnings } = await paused.call('state')
    return { heard, warnings, connected: [client, banned].map(({ socket }) => socket.connected) }
  })
  expect({ ours, theirs }).toEqual(both({ heard: ['while paused'], warnings: [], connected: [true, false] }))
})

it.concurrent('forces clients to reconnect without recovery when their paused server has permanently missed events', async ({
  expect,
}) => {
  const outcome = await withHearsay(async (deployment) => {
    const options = { connectionStateRecovery: {} }
    const [first, paused] = [await deployment.process(options), await deployment.process(options)]
    const client = await deployment.client(paused)
    await flush(first, [client])
    const disconnected = client.next('disconnect')
    paused.pause()
    await expect.poll(() => hasSeenDeath(first)).toBe(true)
    // A server that starts now has never seen the paused one, and retains nothing for it.
    const newcomer = await deployment.process(options)
    await newcomer.emit('missed')
    paused.resume()
    const [reason] = await disconnected
    const recovered = await client.reconnect(paused.url)
    await flush(newcomer, [client])
    return { reason, recovered, names: client.names, warnings: (await paused.call('state')).warnings }
  })
  expect(outcome).toEqual({
    reason: 'transport close',
    recovered: false,
    names: [],
    warnings: ['HEARSAY_SOCKET_IO_GAP'],
  })
})
