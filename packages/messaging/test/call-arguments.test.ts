// Calls that would be right on a node are rejected with a remedy, and leave the connection usable.
import { expect, it, onTestFinished } from 'vitest'
import { decodeBody, Messaging } from '../src/index.ts'
import { Members, text } from './members.ts'

const body = text('hello')
const untyped = (value?: unknown) => value as never

it.each<[string, (messaging: Messaging) => unknown, string]>([
  ['send of plain data', (a) => a.send('b', untyped({ x: 1 })), 'encodeBody'],
  ['send of raw bytes', (a) => a.send('b', untyped(body.bytes)), 'encodeBody'],
  ['send of data with a bytes field', (a) => a.send('b', untyped({ bytes: body.bytes })), 'encodeBody'],
  ['send to no member', (a) => a.send(untyped(), body), 'member.name'],
  ['send with options', (a) => a.send('b', body, untyped({ reliable: true })), 'AbortSignal'],
  ['notify of a string', (a) => a.notify('b', 'note', untyped('text')), 'encodeBody'],
  ['request without a body', (a) => a.request('b', 'ask', untyped()), 'encodeBody'],
  ['request to a member object', (a) => a.request(untyped({ name: 'b' }), 'ask', body), 'member.name'],
  ['broadcast to all', (a) => a.broadcast(body, untyped({ to: 'all' })), 'send()'],
  ['idle without a signal', (a) => a.idle(untyped()), 'AbortSignal'],
  ['decodeBody of decoded data', () => decodeBody(untyped({ x: 1 })), 'already decoded'],
  ['new Messaging with options', () => new Messaging(untyped({ memberlist: {} })), 'new Messaging(memberlist)'],
])('%s fails with INVALID_ARGUMENT', async (_, call, remedy) => {
  const members = new Members()
  onTestFinished(() => members.close())
  const a = members.add('a')
  members.add('b')
  const batched = a.send('b', body)
  await expect(async () => call(a)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(remedy),
  })
  await batched
  expect(members.received('b')).toEqual([['a', 'hello']])
})
