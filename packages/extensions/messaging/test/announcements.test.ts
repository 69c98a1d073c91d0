import { EventEmitter } from 'node:events'
import { expect, it, vi } from 'vitest'
import { Announcements, type AnnouncementsHost } from '../src/announcements/announcements.ts'
import { decodeBody, encodeBody } from '../src/wire/bodies.ts'

it('stops waiting for an unknown member on close, and keeps no timer', async () => {
  const timers = new Set<() => void>()
  const arm = (_delayMs: number, run: () => void) => {
    timers.add(run)
    return () => timers.delete(run)
  }
  const messaging = { handleSystem: vi.fn(), isClosed: false }
  const skipped = vi.fn()
  const announcements = new Announcements({
    memberlist: Object.assign(new EventEmitter(), { member: () => undefined, members: () => [], seeds: {} }),
    messaging,
    system: { now: () => 60_000, arm },
    presences: { announced: () => false },
    receiveNotice: vi.fn(),
    skipped,
  } as unknown as AnnouncementsHost)
  await announcements.announceStart()
  const [answer] = messaging.handleSystem.mock.calls[0]!

  const reply = answer(encodeBody({ digest: 1, skippedAgoMs: 0 }), { from: 'unknown' })
  // One timer waits for the member's join, and the other delays the gap for its skipped broadcast.
  expect(timers.size).toBe(2)
  messaging.isClosed = true
  announcements.close()

  expect(timers.size).toBe(0)
  expect(decodeBody(await reply)).toMatchObject({ knowsYou: false })
  expect(skipped).not.toHaveBeenCalled()
})
