/** The traffic of a rate limiter and a ban list, and a model of what the store must hold as a result. */
import { counter, type HearsayNode, lastWriterMap, orSet, register } from '@hearsay/node'

const HIT_TTL_MS = 2000
const TEMPORARY_BAN_MS = 30 * 60_000
/** Number of simultaneous bans. Each new ban lifts the oldest. */
const BANS = 40

/** A counter that never expires, so it keeps a count for each process that has added to it. */
export const BAN_COUNTER = 'bans-issued'

const bans = lastWriterMap<string>()
const blocked = orSet<string>()
const reason = register<string>()

const addressOf = (number: number): string => `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`

export class Workload {
  hitCount = 0
  banCount = 0
  /** The boot ids of the processes that have added to {@link BAN_COUNTER}. */
  readonly counting = new Set<string>()
  /** Banned addresses, oldest first. Each is stored three ways: as a map entry, a set element and a key. */
  readonly #banned: string[] = []
  /** Temporary bans, with their expiry times. */
  readonly #temporary = new Map<string, number>()

  /** A request from a client that was never seen before: the worst case for a rate limiter. */
  async hit({ kv }: HearsayNode): Promise<void> {
    await kv.update(`hits/${addressOf(this.hitCount++)}`, counter, (hits) => hits.add(1, { ttlMs: HIT_TTL_MS }))
  }

  /** Bans one address indefinitely and another temporarily, and lifts the oldest ban. */
  async ban({ kv, bootId }: HearsayNode, nowMs: number): Promise<void> {
    const address = addressOf(this.banCount++)
    const visitor = `${address} (temporary)`
    this.#banned.push(address)
    this.#temporary.set(visitor, nowMs + TEMPORARY_BAN_MS)
    await kv.update('bans', bans, (all) => all.set(address, 'abuse').set(visitor, 'rate', { ttlMs: TEMPORARY_BAN_MS }))
    await kv.update('blocked', blocked, (all) => all.add(address))
    await kv.update(`ban/${address}`, reason, (text) => text.set('abuse'))
    await kv.update(BAN_COUNTER, counter, (count) => count.add(1))
    this.counting.add(bootId)
    if (this.#banned.length <= BANS) return
    const lifted = this.#banned.shift()!
    await kv.update('bans', bans, (all) => all.delete(lifted))
    await kv.update('blocked', blocked, (all) => all.delete(lifted))
    await kv.delete(`ban/${lifted}`)
  }

  /**
   * The first difference between a store and the model. Call it when the last write has had time to spread and to
   * expire.
   */
  problem({ kv, name }: HearsayNode, nowMs: number): string | undefined {
    for (const [visitor, endMs] of this.#temporary) if (endMs <= nowMs) this.#temporary.delete(visitor)
    // A deleted key is listed until it is purged. An expired one is not.
    const banKeys = kv.keys('ban/').filter((key) => kv.get(key) !== undefined)
    const comparisons: readonly (readonly [what: string, found: Iterable<string>, expected: readonly string[]])[] = [
      [
        'the map',
        Array.from(kv.get('bans', bans) ?? [], ([address]) => address),
        [...this.#banned, ...this.#temporary.keys()],
      ],
      ['the set', kv.get('blocked', blocked) ?? [], this.#banned],
      ['the ban keys', banKeys, this.#banned.map((address) => `ban/${address}`)],
      ['the hit keys', kv.keys('hits/'), []],
    ]
    for (const [what, found, expected] of comparisons) {
      const all = [...found]
      const extra = all.find((each) => !expected.includes(each))
      if (extra !== undefined) return `${name} has ${extra} in ${what}, although it was deleted or has expired`
      const missing = expected.find((each) => !all.includes(each))
      if (missing !== undefined) return `${name} lacks ${missing} in ${what}`
    }
    const issued = kv.get(BAN_COUNTER, counter)?.value ?? 0
    return issued === this.banCount ? undefined : `${name} has counted ${issued} bans of ${this.banCount}`
  }
}
