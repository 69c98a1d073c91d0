/** Checks a lease store whose wall clock is set forward and back. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { LeaseStore } from '@hearsay/lease'

const DURATION_MS = 1000
/**
 * Maximum number of attempts. On a busy machine a lease may expire before its renewal, which makes the attempt
 * inconclusive.
 */
const MAX_TRIES = 20

/** Asserts that a renewing holder keeps its lease and a silent one loses it, however the store's clock jumps. */
export async function keepsHolderWhileClockIsSet(
  open: () => LeaseStore,
  setBy: (hours: number) => void,
): Promise<void> {
  const [store, other] = [open(), open()]
  const lease = 'clock'
  const { signal } = new AbortController()
  const ask = (holder: string) => ({ lease, holder, durationMs: DURATION_MS, signal })
  let last = 0

  /** Resolves to whether all requests completed before the lease expired. */
  const tryWith = async (hours: number): Promise<boolean> => {
    const holder = `${hours}`
    let since = performance.now()
    const isLate = (): boolean => performance.now() - since >= DURATION_MS
    const { fence } = await store.acquire(ask(holder))
    assert(fence > last, `${fence} after ${last}`)
    last = fence
    setBy(hours)
    const refused = await other.acquire(ask('other'))
    if (isLate()) return false
    assert.deepEqual([refused.holder, refused.fence, refused.isOverdue], [holder, fence, hours > 0])
    await sleep(0.6 * DURATION_MS)
    const renewedAt = performance.now()
    const renewed = await store.renew({ ...ask(holder), fence })
    if (isLate()) return false
    assert.equal(renewed.fence, fence)
    since = renewedAt
    await sleep(0.6 * DURATION_MS)
    const seen = await other.acquire(ask('other'))
    if (isLate()) return false
    assert.equal(seen.holder, holder)
    await sleep(seen.expiresInMs + 10)
    const next = await other.acquire(ask('other'))
    assert.equal(next.holder, 'other')
    assert(next.fence > fence, `${next.fence} after ${fence}`)
    last = next.fence
    return true
  }

  for (const hours of [-5, 5, -24, 24])
    for (let tries = 0, isDone = false; !isDone; tries++) {
      assert(tries < MAX_TRIES, 'no lease was renewed in time')
      isDone = await tryWith(hours)
      for (const holder of ['other', `${hours}`]) await store.release({ lease, holder, signal })
    }
}
