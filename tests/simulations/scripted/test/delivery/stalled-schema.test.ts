// Goal: a schema that never finishes causes a bounded wait and a report. Method: whole nodes and Zod on virtual time.
import { defineRequest } from '@hearsay/node'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'

async function setUp() {
  const cluster = new Cluster()
  const receiver = await cluster.start('receiver')
  const sender = await cluster.start('sender', receiver)
  const check = (body: string) =>
    new Promise<boolean>((resolve) => {
      if (body !== 'hangs') cluster.world.schedule(body === 'slow' ? 10_000 : 0, () => resolve(true))
    })
  const checked = defineRequest('checked', { body: z.string().refine(check) })
  const handled: unknown[] = []
  receiver.node.rpc(checked).handle((body) => void handled.push(body))
  receiver.node.handle('plain', (body) => void handled.push(body))
  const notify = (from: Member, body: string) => cluster.finish(from.node.rpc(checked).notify('receiver', body))
  const requestMs = async (from: Member): Promise<number> => {
    const startMs = cluster.world.now
    await cluster.finish(from.node.request('receiver', 'plain', 'request'))
    return cluster.world.now - startMs
  }
  return { cluster, receiver, sender, handled, notify, requestMs }
}

describe('a notification whose schema hangs', () => {
  it.each(['sender', 'receiver'] as const)(
    'delays the requests of the %s for 3 s, once, and is reported',
    async (from) => {
      const { receiver, sender, notify, requestMs } = await setUp()
      const member = { receiver, sender }[from]
      await notify(member, 'hangs')
      expect(await requestMs(member)).toBeCloseTo(3000, -2)
      await notify(member, 'later')
      expect(await requestMs(member)).toBeLessThan(50)
      expect(receiver.warnings).toEqual(['HEARSAY_CONSUMER_STALLED'])
      expect(receiver.node.problems()).toMatchObject([{ message: expect.stringContaining('the schema of "checked"') }])
    },
  )

  it('is discarded with a warning after 30 s, and later notifications follow in order', async () => {
    const { cluster, receiver, sender, handled, notify } = await setUp()
    for (const body of ['hangs', 'first', 'hangs', 'second']) await notify(sender, body)
    await cluster.wait(29_000)
    expect(handled).toEqual([])
    await cluster.wait(1100)
    expect(handled).toEqual(['first', 'second'])
    expect(receiver.warnings).toEqual(['HEARSAY_CONSUMER_STALLED', 'HEARSAY_HANDLER_FAILED'])
    expect(receiver.node.problems()).toEqual([])
  })

  it('does not delay the requests of a restarted sender', async () => {
    const { cluster, receiver, sender, handled, notify, requestMs } = await setUp()
    await notify(sender, 'hangs')
    sender.process.crash()
    const restarted = await cluster.start('sender', receiver)
    await notify(restarted, 'new')
    expect(await requestMs(restarted)).toBeLessThan(50)
    expect(handled).toEqual(['new', 'request'])
  })

  it('is not reported after close()', async () => {
    const { cluster, receiver, sender, handled, notify } = await setUp()
    for (const body of ['hangs', 'later']) await notify(sender, body)
    await cluster.finish(receiver.node.close())
    await cluster.wait(40_000)
    expect([receiver.warnings, handled]).toEqual([[], []])
  })
})

it('a schema that takes 10 s loses no notification, and reorders none', async () => {
  const { cluster, sender, handled, notify } = await setUp()
  for (const body of ['slow', 'fast']) await notify(sender, body)
  await cluster.wait(10_100)
  expect(handled).toEqual(['slow', 'fast'])
})
