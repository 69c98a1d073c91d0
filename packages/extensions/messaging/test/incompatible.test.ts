// Goal: a member that lacks the required flags is refused, and named. Method: in-memory members.
import { expect, it, onTestFinished } from 'vitest'
import { Members, text } from './members.ts'

it.each([
  ['a', 'b'],
  ['b', 'a'],
])('a call from %s to %s is refused if b is incompatible', async (from, to) => {
  const members = new Members()
  onTestFinished(() => members.close())
  members.incompatible.add('b')
  const named: string[] = []
  const all = { a: members.add('a', { onIncompatible: (member) => void named.push(member) }), b: members.add('b') }
  await expect(all[from as 'a' | 'b'].send(to, text('x'))).rejects.toMatchObject({ code: 'NOT_SUPPORTED' })
  expect([named, members.received(to)]).toEqual([['b'], []])
})
