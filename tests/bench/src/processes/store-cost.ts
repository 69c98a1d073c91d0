/**
 * What a store costs, as a process of its own. It answers lines:
 *
 *   expiry SHAPE SIZE  processor microseconds for one expiry, and for dropping one old tombstone or key, among SIZE
 *                      entries
 */

import { asUnixMs } from '../../../../packages/kv/src/contract/system.ts'
import type { AnyValueType } from '../../../../packages/kv/src/contract/value-type.ts'
import { KvMachine } from '../../../../packages/kv/src/replication/machine.ts'
import { lastWriterMap } from '../../../../packages/kv/src/values/last-writer-map.ts'
import { orSet } from '../../../../packages/kv/src/values/or-set.ts'
import { register } from '../../../../packages/kv/src/values/register.ts'
import { answerLines } from './lines.ts'

const START_MS = 1_700_000_000_000
const RETENTION_MS = 4
/** Entries that expire in one round. They are spread evenly over all. */
const EXPIRING = 200
/**
 * Time between two expiries: each entry is removed from memory before the next one expires, so that no work is shared.
 */
const GAP_MS = 10
/** Rounds that are timed, after as many that warm the code up. */
const ROUNDS = 25
const YEAR_MS = 365 * 86_400_000

/** Runs on virtual time, so that only the work is measured. */
function expiry(shape: string, size: number): string {
  const machine = new KvMachine({ leftIngestersTimeoutMs: RETENTION_MS, obsoleteEntriesTimeoutMs: RETENTION_MS })
  let now = 0
  const handle = (input: Parameters<KvMachine['handle']>[0]) => machine.handle(input, now, asUnixMs(START_MS + now))
  const merge = (key: string, { codecId }: AnyValueType, state: unknown) =>
    handle({ kind: 'write', mode: 'merge', key, codecId, state, expectedVersion: 0 })
  const write = (at: number, ttlMs: number): void => {
    if (shape === 'map') merge('key', lastWriterMap, lastWriterMap.empty().set(`n${at}`, 1, { ttlMs }))
    else if (shape === 'set') merge('key', orSet, orSet.empty().add(`n${at}`, { ttlMs }))
    else merge(`n${at}`, register, register.empty().set(1, { ttlMs }))
  }
  const advance = (byMs: number): number => {
    const until = now + byMs
    const before = process.cpuUsage()
    for (let next = machine.nextDeadline(); next && next.at <= until; next = machine.nextDeadline()) {
      now = next.at
      handle({ kind: 'deadline' })
    }
    now = until
    const { user, system } = process.cpuUsage(before)
    return user + system
  }

  for (const type of [register, lastWriterMap, orSet]) handle({ kind: 'declare', type })
  for (let at = 0; at < size; at++) write(at, YEAR_MS + at)
  const [expiries, drops]: [number[], number[]] = [[], []]
  for (let round = 0; round < 2 * ROUNDS; round++) {
    for (let count = 0; count < EXPIRING; count++) write((count * size) / EXPIRING, count * GAP_MS + 1)
    let [expiryUs, dropUs] = [0, 0]
    for (let count = 0; count < EXPIRING; count++) {
      // Measures the overhead of reading the CPU time, which is then subtracted.
      const overheadUs = advance(0)
      expiryUs += advance(1) - overheadUs
      dropUs += advance(GAP_MS - 1) - overheadUs
    }
    expiries.push(expiryUs / EXPIRING)
    drops.push(dropUs / EXPIRING)
  }
  const left = [...machine.entries()].reduce((sum, { type, state }) => sum + type.names(state).length, 0)
  if (left !== size - EXPIRING) throw new Error(`${shape}: ${left} of ${size} entries are left`)
  return `${medianOfWarm(expiries)} ${medianOfWarm(drops)}`
}

const medianOfWarm = (rounds: number[]): number => rounds.slice(ROUNDS).sort((a, b) => a - b)[ROUNDS >> 1]!

answerLines({
  expiry: ([shape, size]) => expiry(shape!, Number(size)),
})
