/**
 * Goal: a table with shared records behaves like a plain one. Method: random operations on several tables of one world
 * and on plain maps. After each operation, all queries and all earlier snapshots are compared.
 */
import type { MemberStatus, PeerRecord, PeerTable } from '@hearsay/membership'
import { hashEndpoint, mixed } from '@hearsay/membership/internal'
import { runs } from '@hearsay/vitest-config/runs'
import { formatAddress, type NodeState, type NodeStates } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cards, Chunk, State } from '../src/overlay/storage.ts'
import { type Base, OverlayTable } from '../src/overlay/table.ts'

const statuses: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left']
const NAMES = 150
const nameOf = (number: number): string => `m${number}`
const ipOf = (number: number): Uint8Array => Uint8Array.of(10, 0, 0, number)
const mapped = (number: number): Uint8Array => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, number)
const metaOf = (number: number): Uint8Array => new Uint8Array(number % 4).fill(number)
const versionsOf = (number: number) => (number % 5 === 0 ? null : { ...defaultVersions, protocolMax: 3 + (number % 3) })

type Plain = { -readonly [Key in keyof PeerRecord]: PeerRecord[Key] } & { rttMs: number | undefined }

/** A simple reference implementation of the table. */
class Model {
  readonly records = new Map<string, Plain>()

  states(): NodeState[] {
    return [...this.records.values()].map(({ name, address, port, meta, incarnation, status, versions }) => ({
      name,
      address,
      port,
      meta: meta.length === 0 ? null : meta,
      incarnation,
      state: statuses.indexOf(status),
      versions,
    }))
  }
}

interface Pair {
  readonly table: PeerTable
  readonly model: Model
}

const byName = (states: Iterable<NodeState>): NodeState[] => [...states].sort((a, b) => (a.name < b.name ? -1 : 1))

function compare({ table, model }: Pair): void {
  const records = [...model.records.values()]
  expect(table.size).toBe(records.length)
  const live = records.filter(({ status }) => status === 'alive' || status === 'suspect')
  expect(table.liveCount).toBe(live.length)
  const hashes = live.map(({ address, port }) => mixed(hashEndpoint(address, port)))
  expect(table.liveHash).toBe(hashes.reduce((all, each) => all ^ each, 0))
  const present: number[] = []
  for (let index = 0; index < table.capacity; index++) if (table.has(index)) present.push(index)
  expect(present.map((index) => table.name(index)).sort()).toEqual(records.map(({ name }) => name).sort())
  for (const record of records) {
    const index = table.find(record.name)
    expect(table.has(index)).toBe(true)
    expect({
      name: table.name(index),
      address: table.address(index),
      port: table.port(index),
      meta: table.meta(index),
      versions: table.versions(index),
      incarnation: table.incarnation(index),
      evidence: table.evidence(index),
      status: table.status(index),
      statusSinceMs: table.statusSinceMs(index),
      rttMs: table.rttMs(index),
    }).toEqual(record)
    expect(table.endpoint(index)).toBe(formatAddress(record.address, record.port))
    expect(table.hasMeta(index, record.meta.slice())).toBe(true)
    expect(table.hasMeta(index, Uint8Array.of(200))).toBe(false)
  }
  for (let host = 0; host < 8; host++)
    for (const address of [ipOf(host), mapped(host)]) {
      const endpoint = formatAddress(address, 7)
      const there = records.filter((record) => formatAddress(record.address, record.port) === endpoint)
      const live = there.filter(({ status }) => status === 'alive' || status === 'suspect')
      const candidates = (live.length > 0 ? live : there).map(({ name }) => name)
      for (const found of [table.findEndpoint(endpoint), table.findAt(address, 7)]) {
        if (candidates.length === 0) expect(found).toBe(-1)
        else expect(candidates).toContain(table.name(found))
        if (found >= 0) expect(table.isAt(found, address, 7)).toBe(true)
      }
    }
  expect(table.find('nobody')).toBe(-1)
  expect(byName(table.states())).toEqual(byName(model.states()))
}

/** Creates tables of one world with their models. One table has no base, and the others share one. */
function pairs(): Pair[] {
  const cards = new Cards()
  const record = (number: number): Plain => ({
    name: nameOf(number),
    address: ipOf(number % 200),
    port: 7,
    meta: new Uint8Array(0),
    versions: defaultVersions,
    incarnation: 1,
    evidence: 1,
    status: 'alive',
    statusSinceMs: 0,
    rttMs: undefined,
  })
  const chunks = [new Chunk(), new Chunk()]
  let liveHash = 0
  for (let number = 0; number < 100; number++) {
    const { name, address, port, meta, versions } = record(number)
    const card = cards.card(cards.nameIndex(name), address, port, meta, versions)
    chunks[number >> 6]!.set(number & 63, card.id, State.alive, 1, 1, 0)
    liveHash ^= mixed(card.placeHash)
  }
  const base: Base = { chunks, size: 100, liveHash }
  const all = [0, 70, 120].map((self) => {
    const model = new Model()
    for (const number of self < 100 ? Array.from({ length: 100 }, (_, index) => index) : [self])
      model.records.set(nameOf(number), record(number))
    return { table: new OverlayTable(cards, record(self), self < 100 ? base : undefined), model }
  })
  for (const [index, { table }] of all.entries()) expect(table.name(table.selfIndex)).toBe(nameOf([0, 70, 120][index]!))
  return all
}

/** A random operation on one table, with its member name and numeric arguments. */
const operation = fc.tuple(fc.nat(2), fc.nat(9), fc.nat(NAMES - 1), fc.nat(7), fc.nat(50))

function act({ table, model }: Pair, what: number, number: number, host: number, value: number): void {
  const name = nameOf(number)
  const record = model.records.get(name)
  const index = table.find(name)
  expect(index >= 0).toBe(record !== undefined)
  if (!record) {
    const fresh: Plain = {
      name,
      address: value % 2 ? ipOf(host) : mapped(host),
      port: 7,
      meta: metaOf(value),
      versions: versionsOf(value),
      incarnation: value,
      evidence: value + 1,
      status: statuses[value % 4]!,
      statusSinceMs: value / 3,
      rttMs: undefined,
    }
    model.records.set(name, fresh)
    table.add(fresh)
    return
  }
  switch (what) {
    case 0:
      record.incarnation = 2 ** 32 - 1 - value
      return table.setIncarnation(index, record.incarnation)
    case 1:
      record.evidence = value
      return table.setEvidence(index, value)
    case 2:
    case 3: {
      const status = statuses[value % 4]!
      if (record.status !== status) record.statusSinceMs = value * 1.5
      record.status = status
      return table.setStatus(index, status, value * 1.5)
    }
    case 4:
      record.address = value % 2 ? ipOf(host) : mapped(host)
      return table.setEndpoint(index, record.address, 7)
    case 5:
      record.meta = metaOf(value)
      return table.setMeta(index, record.meta)
    case 6:
      record.versions = versionsOf(value)
      return table.setVersions(index, record.versions)
    case 7:
      record.rttMs = value / 7
      return table.setRtt(index, value / 7)
    default:
      if (index !== table.selfIndex) model.records.delete(name)
      return table.remove(index)
  }
}

describe('OverlayTable, the copy-on-write member table', () => {
  it('behaves like a plain table under random operations on it and on other tables', async () => {
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 60 }), (operations) => {
        const all = pairs()
        const taken: { readonly states: NodeStates; readonly expected: NodeState[] }[] = []
        for (const [which, what, number, host, value] of operations) {
          const pair = all[which]!
          act(pair, what, number, host, value)
          if (value % 5 === 0) taken.push({ states: pair.table.states(), expected: pair.model.states() })
        }
        for (const pair of all) compare(pair)
        // Earlier snapshots still show the state at the time they were made.
        for (const { states, expected } of taken) {
          expect(states.length).toBe(expected.length)
          expect(byName(states)).toEqual(byName(expected))
        }
      }),
      { numRuns: runs(50) },
    )
  })

  it('yields exactly the push/pull entries that could change it', async () => {
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 80 }), (operations) => {
        const all = pairs()
        for (const [which, what, number, host, value] of operations) {
          act(all[which]!, what, number, host, value)
          // After a snapshot, the table shares its copy-on-write chunks with that snapshot.
          if (value % 3 === 0) all[which]!.table.states()
        }
        for (const from of all)
          for (const to of all) {
            const news = new Set(Array.from(to.table.news(from.table.states()), ({ name }) => name))
            const ours = new Map(to.model.states().map((state) => [state.name, state]))
            for (const theirs of from.model.states()) {
              const known = ours.get(theirs.name)
              const same = known !== undefined && JSON.stringify(known) === JSON.stringify(theirs)
              // A suspect entry is returned even if both tables have it, because it may confirm the suspicion.
              expect(news.has(theirs.name)).toBe(!same || theirs.state === 1)
            }
          }
      }),
      { numRuns: runs(40) },
    )
  })

  it('preserves a suspect record when a write to another record copies its chunk', () => {
    const { table } = pairs()[0]!
    table.setStatus(5, 'suspect', 1)
    table.states()
    table.setIncarnation(6, 9)
    expect(Array.from(table.news(table.states()), ({ name }) => name)).toEqual(['m5'])
    table.setStatus(5, 'alive', 2)
    expect([...table.news(table.states())]).toEqual([])
  })

  it('does not filter push/pull entries that come from another simulation', () => {
    const { table } = pairs()[0]!
    const states = [...pairs()[1]!.table.states()]
    expect([...table.news(states)]).toEqual(states)
  })

  it('copies a shared chunk only on the first write to it', () => {
    const { table } = pairs()[0]!
    // Count chunk copies by spying on `ArrayBuffer.slice`.
    const copy = vi.spyOn(ArrayBuffer.prototype, 'slice')
    onTestFinished(() => copy.mockRestore())
    const copies = (): number => copy.mock.calls.length
    expect(copies()).toBe(0)
    table.setRtt(3, 5)
    table.setStatus(3, 'alive', 9)
    table.setIncarnation(3, 1)
    table.setMeta(3, new Uint8Array(0))
    expect(copies()).toBe(0)
    table.setStatus(3, 'suspect', 9)
    table.setStatus(4, 'suspect', 9)
    expect(copies()).toBe(1)
    table.setIncarnation(70, 2)
    expect(copies()).toBe(2)
    // A snapshot marks all chunks as shared again.
    table.states()
    table.setStatus(3, 'dead', 9)
    table.setIncarnation(70, 3)
    expect(copies()).toBe(4)
  })
})
