// Members that agree on the time and the live members probe each member once per interval. If they disagree, no member
// goes unprobed for long. The tests compute the schedules of many members, interval by interval.
import { describe, expect, it } from 'vitest'
import { ProbeSchedule } from '../src/detection/probe-schedule.ts'
import { PeerColumns } from '../src/table/member-table.ts'
import { MAX_WHOLE_ROUND } from '../src/types/tuning.ts'
import { recordOf, seeded } from './harness.ts'

const T = 1000

/** Builds a member's table in its own insertion order, omitting the members that it does not know. */
function tableOf(
  self: number,
  size: number,
  random: () => number,
  isKnown = (_: number): boolean => true,
): PeerColumns {
  const table = new PeerColumns(recordOf(self))
  const others = Array.from({ length: size }, (_, host) => host).filter((host) => host !== self && isKnown(host))
  for (const host of others.map((host) => [random(), host] as const).sort(([a], [b]) => a - b))
    table.add(recordOf(host[1]))
  return table
}

interface Look {
  readonly at: number
  readonly target: string | undefined
}

/**
 * Returns a member's probes from `from` to `until`, each sent on time. Its wall clock is `wallOffsetMs` ahead of
 * monotonic time.
 */
function looks(table: PeerColumns, until: number, { from = 0, wallOffsetMs = 0 } = {}): Look[] {
  const rota = new ProbeSchedule({ table, intervalMs: T, wallOffsetMs: () => wallOffsetMs })
  const all: Look[] = []
  for (let at = rota.next(from - wallOffsetMs); at + wallOffsetMs < until;) {
    const next = rota.next(at)
    const target = rota.take()
    all.push({ at: at + wallOffsetMs, target: target < 0 ? undefined : table.name(target) })
    at = next
  }
  return all
}

describe('members with the same clock and member list', () => {
  it.each([2, 3, 8, 33, MAX_WHOLE_ROUND + 1, MAX_WHOLE_ROUND + 2, 200])(
    'probe each of %i members once per interval, always at the same phase',
    (size) => {
      const random = seeded(size)
      const began = 1_766_000_000 * T
      const intervals = 70
      const moments = new Map<string, number[]>()
      for (let self = 0; self < size; self++) {
        // Processes start at different times, but the schedule depends only on the wall clock.
        const options = { from: began, wallOffsetMs: Math.floor(random() * 1e9) }
        for (const { at, target } of looks(tableOf(self, size, random), began + intervals * T, options))
          moments.set(target!, [...(moments.get(target!) ?? []), at - began])
      }
      expect(moments.size).toBe(size)
      for (const times of moments.values()) {
        times.sort((a, b) => a - b)
        expect(times).toHaveLength(intervals)
        for (const [interval, at] of times.entries()) expect(at).toBeCloseTo(times[0]! + interval * T, 2)
      }
    },
  )

  it(`each probe every peer within one round, for up to ${MAX_WHOLE_ROUND} peers`, () => {
    for (const others of [1, 5, MAX_WHOLE_ROUND]) {
      const seen = looks(tableOf(0, others + 1, seeded(1)), 3 * others * T)
      for (let round = 0; round < 3; round++)
        expect(new Set(seen.slice(round * others, (round + 1) * others).map(({ target }) => target)).size).toBe(others)
    }
  })

  it('use a different probe order in each round', () => {
    const seen = looks(tableOf(0, 9, seeded(1)), 16 * T).map(({ target }) => target)
    expect(seen.slice(0, 8)).not.toEqual(seen.slice(8))
  })
})

it('still probe over 90% of 400 members per interval when each table lacks four members', () => {
  const size = 400
  const random = seeded(1)
  const intervals = 16
  const seen = Array.from({ length: intervals }, () => new Set<string>())
  for (let self = 0; self < size; self++)
    for (const { at, target } of looks(
      tableOf(self, size, random, () => random() > 0.01),
      intervals * T,
    ))
      seen[Math.floor(at / T)]!.add(target!)
  const share = seen.reduce((sum, each) => sum + each.size, 0) / (size * intervals)
  // Random targets would cover 63% of the members.
  expect(share).toBeGreaterThan(0.9)
})

describe('the probe schedule', () => {
  const begin = (size: number, clock = { offsetMs: 0 }) => {
    const table = tableOf(0, size, seeded(1))
    return { table, clock, rota: new ProbeSchedule({ table, intervalMs: T, wallOffsetMs: () => clock.offsetMs }) }
  }

  it('ticks once per interval without a target for a member that is alone', () => {
    const { rota } = begin(1)
    const first = rota.next(0)
    expect(rota.next(first)).toBeCloseTo(first + T, 6)
    expect(rota.take()).toBe(-1)
  })

  it('skips probes missed during a pause, and keeps probing after the clock jumps back', () => {
    const { rota, clock } = begin(20)
    let at = rota.next(0)
    for (let turn = 0; turn < 5; turn++) at = rota.next(at)
    const late = at + 1000 * T
    let turns = 0
    for (at = rota.next(late); at <= late + 10 * T; at = rota.next(Math.max(at, late))) turns++
    expect(turns).toBeLessThanOrEqual(11)
    clock.offsetMs = -1e9
    expect(rota.next(at)).toBeLessThan(at + 2 * T)
    clock.offsetMs = 1e12
    expect(rota.next(at)).toBeLessThan(at + 2 * T)
  })

  it('substitutes another member for a target that is gone when its probe is due', () => {
    const { rota, table } = begin(20)
    const twin = begin(20).rota
    rota.next(rota.next(0))
    twin.next(twin.next(0))
    const gone = twin.take()
    table.setStatus(gone, 'dead', 0)
    const target = rota.take()
    expect(target).not.toBe(gone)
    expect(table.status(target)).toBe('alive')
  })

  it.each([2, 3, 5, 8, 20, MAX_WHOLE_ROUND + 1])(
    'leaves none of %i members unprobed for over two rounds while one is unresponsive, however long each probe takes',
    (size) => {
      for (let windows = 1; windows <= 8; windows++) {
        const { rota } = begin(size)
        const others = size - 1
        const silent = 1
        const latest = new Map(Array.from({ length: others }, (_, at) => [at + 1, 0]))
        let longest = 0
        let at = rota.next(0)
        for (let turn = 1; turn <= 40 * others; turn++) {
          at = rota.next(at)
          const target = rota.take()
          latest.set(target, turn)
          // Probes that come due while waiting for the ack are skipped, except the one due when the wait ends.
          if (target === silent) for (let left = 1; left < windows; left++) at = rota.next(at)
          longest = Math.max(longest, turn - Math.min(...latest.values()))
        }
        expect(longest).toBeLessThan(2 * size - 1)
      }
    },
  )

  it('probes the least recently probed member after a skipped probe, then returns to schedule', () => {
    const { rota } = begin(9)
    const twin = begin(9).rota
    let at = rota.next(0)
    let twinAt = twin.next(0)
    const seen: number[] = []
    for (let turn = 0; turn < 12; turn++) {
      at = rota.next(at)
      twinAt = twin.next(twinAt)
      seen.push(rota.take())
      expect(twin.take()).toBe(seen.at(-1))
    }
    const longest = [1, 2, 3, 4, 5, 6, 7, 8].sort((a, b) => seen.lastIndexOf(a) - seen.lastIndexOf(b))[0]
    for (let turn = 0; turn < 2; turn++) {
      at = rota.next(at)
      twinAt = twin.next(twinAt)
      twin.take()
    }
    expect(rota.take()).toBe(longest)
    for (let turn = 0; turn < 4; turn++) {
      at = rota.next(at)
      twinAt = twin.next(twinAt)
      expect(rota.take()).toBe(twin.take())
    }
  })

  it('keeps probing all peers after the local member has left', () => {
    const table = tableOf(0, 9, seeded(1))
    table.setStatus(table.selfIndex, 'left', 0)
    expect(new Set(looks(table, 8 * T).map(({ target }) => target)).size).toBe(8)
  })
})
