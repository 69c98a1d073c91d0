// Goal: routine operation logs no loss. Method: real processes on loopback.

import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { expect, it, vi } from 'vitest'
import { type Messenger, startMessenger } from '../src/messengers.ts'

/** Sends, writes and leaves. Resolves with the warnings and gaps of the process. */
async function workAndLeave(member: Messenger): Promise<string[]> {
  await member.publish('news', 1)
  await member.broadcast(2)
  await member.fillStore(1, 10)
  await member.leave()
  const { warnings, events } = await member.state()
  return [...warnings, ...events.filter((event) => event === 'gap')]
}

it.concurrent('one of two seeded replicas works and stops quietly', async () => {
  const { first, last } = await freeRange(2)
  using lone = await startMessenger('lone', {
    node: { bindPort: first, join: [`127.0.0.1:${first}`, `127.0.0.1:${last}`] },
  })
  expect(await workAndLeave(lone)).toEqual([])
})

it.concurrent('a deploy and a full stop after a crash are quiet', async ({ onTestFinished }) => {
  const members: Messenger[] = []
  const add = async (): Promise<void> => {
    const member = await startMessenger(`m${members.length}`, members.length > 0 ? { join: members.at(-1)! } : {})
    onTestFinished(() => member[Symbol.dispose]())
    members.push(member)
    await member.subscribe('news')
    await member.publish('news', 0)
  }
  while (members.length < 3) await add()
  members[0]![Symbol.dispose]()
  await vi.waitFor(async () => expect((await members[2]!.state()).alive).toBe(2), { timeout: 20_000 })
  await add()
  for (const old of members.slice(1)) expect(await add().then(() => workAndLeave(old))).toEqual([])
  for (const member of members.slice(4)) expect(await workAndLeave(member)).toEqual([])
})
