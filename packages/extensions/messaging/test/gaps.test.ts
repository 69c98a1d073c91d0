// Goal: the gap for a process that never connected reaches that process, and not its successor.
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { MessagingCore } from '../src/calls/core.ts'
import type { MessagingHost } from '../src/sessions/host.ts'
import { encodeFrame } from '../src/wire/frames.ts'
import { Members, text } from './members.ts'

const LISTED_INCARNATION = 220_000_005

let members: Members
afterEach(() => members.close())

const broadcast = (sender: MessagingCore, names: string[]) =>
  new Promise<void>((done) => {
    sender.broadcast(text('lost'), {
      members: names,
      callFor: () => ({ resolve: done, reject: () => done(), retained: done }),
    })
    if (names.length === 0) done()
  })

/** Makes a broadcast miss the member `b`, and returns a function that lets `b` be reached again. */
const losses = {
  async 'was unreachable'(sender: MessagingCore) {
    members.unreachable.add('b')
    await broadcast(sender, ['b'])
    return () => members.unreachable.delete('b')
  },
  async 'was declared dead'(sender: MessagingCore) {
    sender.memberGone('b', { incarnation: LISTED_INCARNATION })
    await broadcast(sender, [])
    return () => sender.memberJoined('b')
  },
}

describe.each(Object.entries(losses))('a member that never connected and %s', (_, lose) => {
  it.each([
    ['gets a gap if it started at that incarnation', LISTED_INCARNATION, ['a']],
    ['gets a gap if it started at a lower incarnation', LISTED_INCARNATION - 1, ['a']],
    ['gets a gap if its host reports no incarnation', undefined, ['a']],
    ['gets none if it started at a higher incarnation', LISTED_INCARNATION + 1, []],
  ])('%s', async (_, firstIncarnation, expected) => {
    members = new Members()
    const member = (name: string) => ({ name, address: `${name}:1`, status: 'alive', incarnation: LISTED_INCARNATION })
    const sender = members.add('a', {}, { member })
    const gaps: string[] = []
    const on: MessagingHost['on'] = (_, listener) => {
      if (firstIncarnation === undefined) return
      // The second join is a rejoin of the same process.
      for (const incarnation of [firstIncarnation, LISTED_INCARNATION + 2])
        queueMicrotask(() => listener({ type: 'join', member: { name: 'b', incarnation } }))
    }
    members.add('b', { onGap: (from) => gaps.push(from) }, { on })

    const recover = await lose(sender)
    recover()
    // Messages are ordered with the gap.
    await sender.send('b', text('after'))
    await vi.waitFor(() => expect(members.received('b')).toEqual([['a', 'after']]))
    expect(gaps).toEqual(expected)
  })
})

const publish = (sender: MessagingCore, [name]: string[]) =>
  new Promise<void>((resolve, reject) => {
    const frame = encodeFrame({ kind: 'topic', body: Uint8Array.of(0) })
    sender.sendTopicFrame(name!, frame, { resolve, reject, retained: resolve })
  })

it.each([
  ['gets no gap if it was included in a broadcast', broadcast, []],
  ['gets a gap if it was sent only topic messages', publish, ['a']],
])('a member that returns %s', async (_, send, expected) => {
  members = new Members()
  const sender = members.add('a')
  const gaps: string[] = []
  members.add('b', { onGap: (member) => gaps.push(member) })
  await broadcast(sender, [])
  await send(sender, ['b'])
  sender.memberReturned('b')
  await sender.send('b', text('after the gap'))
  expect(gaps).toEqual(expected)
})
