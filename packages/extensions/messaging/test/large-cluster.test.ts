// The work for one member or connection must not grow with the cluster. The parts run against a stand-in member list.
import type { Memberlist } from '@hearsay/membership'
import { afterEach, expect, it, vi } from 'vitest'
import { AnnouncementRound, MAX_ANNOUNCEMENTS_AT_ONCE } from '../src/announcements/announcement-round.ts'
import type { MessagingCore } from '../src/calls/core.ts'
import { ClockMonitor } from '../src/clocks/clock-monitor.ts'
import { MAX_CLOCK_PEERS, PeerClocks } from '../src/clocks/peer-clocks.ts'
import { Replacements } from '../src/gaps/replacements.ts'
import { IdTable } from '../src/sessions/id-table.ts'

const names = Array.from({ length: 1000 }, (_, index) => `m${index}`)
const silent = { name: 'self', on() {}, off() {}, use() {} }

afterEach(() => void vi.restoreAllMocks())

it('a start reads the member list no more often than it has announcements in flight', async () => {
  const members = vi.fn(() => names.map((name) => ({ name, incarnation: 1, status: 'alive', isSelf: false })))
  const unanswered: (() => void)[] = []
  const introduceTo = vi.fn(() => new Promise((resolve) => unanswered.push(() => resolve(true))))
  const memberlist = { ...silent, members, introduceTo } as unknown as Memberlist
  const request = async () => ({ isListed: true, hasCompared: true, owners: [] })
  const result = new AnnouncementRound({ memberlist, isHearsay: () => true, request }, true).run(undefined)
  while (unanswered.length > 0) {
    // The three oldest members have answered a request instead.
    expect(unanswered.length).toBeLessThanOrEqual(MAX_ANNOUNCEMENTS_AT_ONCE + 3)
    unanswered.shift()!()
    await new Promise(setImmediate)
  }
  expect((await result).reached.toSorted()).toEqual(names.toSorted())
  expect(introduceTo).toHaveBeenCalledTimes(names.length)
  expect(members.mock.calls.length).toBeLessThan(2 * MAX_ANNOUNCEMENTS_AT_ONCE)
})

it('a new process replaces the members that had disconnected, without a pass over the connections', () => {
  const open = new Set<string>()
  const connected = vi.fn(() => [...open])
  const isConnected = (name: string) => open.has(name)
  const messaging = { connected, isConnected, process: (run: string) => ({ run }), isMemberlistOnly: () => false }
  const replacements = new Replacements(silent as unknown as Memberlist, messaging as unknown as MessagingCore)
  const connect = (name: string) => {
    open.add(name)
    replacements.connected(name)
  }
  const replaced = () => names.filter((name) => replacements.isReplaced(name))
  for (const name of names) connect(name)
  open.delete('m7')
  replacements.disconnected('m7')
  expect(replaced()).toEqual([])
  connect('new')
  expect(replaced()).toEqual(['m7'])
  expect(connected).not.toHaveBeenCalled()
})

it('a peer whose clock is not tracked causes no new median', () => {
  const update = vi.spyOn(PeerClocks.prototype, 'update')
  const messaging = { attachClocks() {}, sendClock() {}, isConnected: () => true }
  const system = { now: () => 0, wallNow: () => 0, arm: () => () => {} }
  const monitor = new ClockMonitor({ memberlist: silent, messaging, system } as never)
  for (const name of names) {
    monitor.opened(name, true)
    monitor.receive(name, { kind: 'clock', replies: 0, wallMs: 0, sentAtMs: 0, echoMs: 0 })
  }
  monitor.close()
  expect(update).toHaveBeenCalledTimes(2 * MAX_CLOCK_PEERS)
})

it('a table of requests allocates its slots only once it is busy, and keeps the earlier requests', () => {
  const table = new IdTable<string>()
  table.add(0, 'm0')
  expect(table.slotted()).toEqual([])
  for (let id = 1; id < names.length; id++) table.add(id, names[id]!)
  expect(table.slotted()).not.toEqual([])
  expect(names.map((_, id) => table.get(id))).toEqual(names)
  expect(names.every((_, id) => table.delete(id))).toBe(true)
  expect([...table]).toEqual([])
})
