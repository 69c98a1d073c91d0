// Invalid calls of `Messaging` are rejected with a remedy, and leave it usable.
import { Memberlist } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it, onTestFinished } from 'vitest'
import { Messaging } from '../src/index.ts'

const untyped = (value?: unknown) => value as never
const { signal } = new AbortController()
const unstarted = () => new Memberlist({ name: 'a', transport: memoryNetwork(), logger: false })

it.each<[string, (messaging: Messaging) => unknown, string]>([
  ['send to no member', (a) => a.send(untyped(), 1), 'member name'],
  ['send with a signal in place of options', (a) => a.send('a', 1, untyped(signal)), '{ signal }'],
  ['notify with a signal in place of options', (a) => a.notify('a', 'note', 1, untyped(signal)), '{ signal }'],
  ['broadcast with a list of members', (a) => a.broadcast(1, untyped({ members: ['a'] })), 'members'],
  ['a listener of an unknown event', (a) => a.on(untyped('change'), () => {}), 'KvStore'],
  ['new Messaging without a memberlist', () => new Messaging(untyped({ memberlist: {} })), 'new Messaging(memberlist)'],
  ['new Messaging with a callback', () => new Messaging(unstarted(), untyped({ onGap() {} })), 'messaging.on()'],
])('%s fails with INVALID_ARGUMENT', async (_, call, remedy) => {
  const memberlist = unstarted()
  const messaging = new Messaging(memberlist)
  onTestFinished(() => {
    messaging.close()
    return memberlist.close()
  })
  await memberlist.start({ join: [] })
  await expect(async () => call(messaging)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(remedy),
  })
  messaging.handle('echo', (body) => body)
  expect(await messaging.request('a', 'echo', { x: 1 })).toEqual({ x: 1 })
})
