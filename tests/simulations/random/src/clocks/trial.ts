/** One run: whole nodes perform the steps of a case, and the recorded history is checked against the model. */

import { counter, createNode, type HearsayNode } from '@hearsay/node'
import { type Host, type HostProcess, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import {
  type ClocksCase,
  type Edit,
  type Fault,
  HOUR_MS,
  type Key,
  keys,
  MAX_OFFSET_MS,
  SETTLE_MS,
  SNAPSHOT_MS,
  type Step,
  TOMBSTONE_MS,
  typeOf,
} from './case.ts'
import type { Event, Happening } from './history.ts'
import { type ClocksViolation, judge } from './invariants.ts'
import { MAX_ADDITIONS, type Parts, valuesOf } from './values.ts'
import { Watcher } from './watcher.ts'

const READ_INTERVAL_MS = 4000

/** Slow probes and gossip, since idle timers are most of the cost of a run. */
const nodeOptions = {
  obsoleteEntriesTimeoutMs: TOMBSTONE_MS,
  snapshotIntervalMs: SNAPSHOT_MS,
  rejoinIntervalMs: 15_000,
  tuning: { probe: { intervalMs: 5000 }, gossip: { intervalMs: 1000 }, pushPull: { intervalMs: 15_000 } },
}

export interface ClocksResult {
  /** The first violation for each key. */
  readonly violations: readonly ClocksViolation[]
  readonly events: readonly Event[]
  readonly counts: Readonly<Record<string, number>>
}

export const clocksTrial = (each: ClocksCase): Promise<ClocksResult> => new Trial(each).run()

interface Member {
  readonly host: Host
  offsetMs: number
  running: { readonly process: HostProcess; readonly node: HearsayNode; readonly watcher: Watcher } | undefined
}

class Trial {
  readonly #case: ClocksCase
  readonly #world: World
  readonly #hosts: Hosts
  readonly #members: readonly Member[]
  readonly #wallNow: () => number
  readonly #events: Event[] = []
  readonly #kept: { readonly id: number; readonly key: Key; readonly state: unknown }[] = []
  #skippedMs = 0
  #writeCount = 0
  #additionCount = 0

  constructor(each: ClocksCase) {
    const world = new World({ seed: each.seed })
    const random = world.random('delays')
    this.#case = each
    this.#world = world
    this.#wallNow = world.system('true time').wallNow
    this.#hosts = new Hosts(world, { delayMs: () => 0.1 + random() * 5 })
    this.#members = Array.from({ length: each.size }, () => ({
      host: this.#hosts.add(),
      offsetMs: 0,
      running: undefined,
    }))
  }

  async run(): Promise<ClocksResult> {
    const all = [...this.#members.keys()]
    const starts = all.map((member): Step => ({ kind: 'start', member }))
    const corrections = all.map((member): Step => ({ kind: 'clock', member, offsetMs: 0 }))
    const failures: ClocksViolation[] = []
    try {
      await this.#perform([...starts, { kind: 'wait', ms: 2000 }, ...this.#case.steps])
      await this.#perform([...corrections, { kind: 'partition', members: [] }, ...starts])
      await this.#perform([{ kind: 'wait', ms: SETTLE_MS + READ_INTERVAL_MS }])
      this.#read(true)
      // Advances time until timestamps that were rejected as too far ahead become acceptable.
      await this.#perform([
        { kind: 'skip', ms: MAX_OFFSET_MS + HOUR_MS },
        { kind: 'wait', ms: SETTLE_MS + READ_INTERVAL_MS },
      ])
      this.#read(true)
    } catch (error) {
      const what = (error as Error).stack ?? String(error)
      failures.push({ checker: 'no-exception', atMs: this.#world.now, node: undefined, what, history: [] })
    }
    for (const { running } of this.#members) running?.process.crash()
    const { violations, counts } = judge(this.#events, this.#case)
    return { violations: [...failures, ...violations], events: this.#events, counts }
  }

  async #perform(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      if (step.kind === 'wait') await this.#wait(step.ms)
      else if ('key' in step) await this.#edit(step)
      else await this.#inject(step)
    }
  }

  async #wait(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= READ_INTERVAL_MS) {
      await advance(this.#world, Math.min(leftMs, READ_INTERVAL_MS))
      this.#read()
    }
  }

  async #inject(fault: Fault): Promise<void> {
    if (fault.kind === 'skip') {
      this.#skippedMs += fault.ms
      for (const { host } of this.#members) host.jumpClock(fault.ms)
    } else if (fault.kind === 'partition') {
      this.#hosts.network.heal()
      const { members, outage = 'both' } = fault
      for (const inside of members)
        for (const [outside, { host }] of this.#members.entries()) {
          if (members.includes(outside)) continue
          if (outage === 'one link' && outside !== (inside + 1) % this.#members.length) continue
          const { address } = this.#members[inside]!.host
          if (outage !== 'inbound') this.#hosts.network.cut(address, host.address)
          if (outage !== 'outbound') this.#hosts.network.cut(host.address, address)
        }
    } else {
      const member = this.#members[fault.member]!
      const { running } = member
      if (fault.kind === 'clock') {
        if (fault.offsetMs === member.offsetMs) return
        member.host.jumpClock(fault.offsetMs - member.offsetMs)
        member.offsetMs = fault.offsetMs
      } else if (fault.kind === 'start') {
        if (running) return
        member.running = await this.#start(fault.member)
      } else {
        if (!running) return
        if (fault.kind === 'leave') await finish(this.#world, 'leaving', losesWrites(running.node.leave()))
        running.process.crash()
        member.running = undefined
      }
    }
    this.#record(fault)
    this.#read()
  }

  async #start(member: number): Promise<Member['running']> {
    const process = this.#members[member]!.host.spawn()
    const warn = (_: string, fields?: { readonly code?: unknown }): void => {
      const code = String(fields?.code)
      if (code.includes('CLOCK')) this.#record({ kind: 'warning', member, code })
    }
    const starting = createNode({
      ...nodeOptions,
      ...process.options,
      name: `m${member}`,
      join: this.#members.filter((_, other) => other !== member).map(({ host }) => host.address),
      dataDir: this.#case.hasDataDir ? '/data' : undefined,
      values: this.#case.steps.some((step) => 'key' in step && step.key === 'custom/1') ? [valuesOf.custom.type] : [],
      logger: warningLogger(warn),
    })
    const node = await finish(this.#world, 'a start', starting)
    const watcher = new Watcher(node, valuesIn(node), (key) => this.#record({ kind: 'repeat', member, key }))
    return { process, node, watcher }
  }

  async #edit(edit: Edit): Promise<void> {
    const { member, key } = edit
    const node = this.#members[member]!.running?.node
    if (node === undefined) return
    // Two edits in one millisecond would have equal timestamps, which real clients rarely achieve.
    await advance(this.#world, 1)
    this.#read()
    try {
      const happening = await finish(this.#world, 'an edit', this.#call(node, edit))
      if (happening) this.#record(happening)
    } catch (error) {
      const { code, message } = error as { readonly code?: string; readonly message: string }
      // The only valid reason to reject these edits is a timestamp.
      if (code !== 'VALUE_INVALID' || !/clock/.test(message)) throw error
      this.#record({ kind: 'rejected', member, key, what: message })
    }
    this.#read()
  }

  /** Returns `undefined` if the edit has nothing to act on. */
  async #call(node: HearsayNode, edit: Edit): Promise<Happening | undefined> {
    const { kv } = node
    const { member, key } = edit
    const name = typeOf(key)
    const { type, write, remove } = valuesOf[name]
    const before = partsOf(node, key)
    const present = Object.keys(before)
    const outcome = () => ({ member, key, before, after: partsOf(node, key) })
    switch (edit.kind) {
      case 'write': {
        if (name === 'counter' && this.#additionCount === MAX_ADDITIONS) return undefined
        const part =
          name === 'counter' ? `n${this.#additionCount++}` : name === 'custom' ? `n${++this.#writeCount}` : partOf(edit)
        const value = name === 'register' || name === 'map' ? ++this.#writeCount : 1
        await kv.update(key, type, (state) => write(state, part, value, edit.lifetime))
        return { kind: 'write', part, value, lifetime: edit.lifetime, ...outcome() }
      }
      case 'rewrite': {
        const part = partOf(edit)
        const value = before[part]
        if (value === undefined) return undefined
        const { changed } = await kv.update(key, type, (state) => write(state, part, value, {}))
        if (changed) this.#record({ kind: 'repeat', member, key })
        return { kind: 'write', part, value, lifetime: {}, ...outcome() }
      }
      case 'compact':
        await kv.update(key, counter, (count) => count.clear().add(count.value))
        return { kind: 'compact', member, key }
      case 'remove': {
        const parts = name === 'map' || name === 'set' ? present.filter((part) => part === edit.part) : present
        if (parts.length === 0) return undefined
        await kv.update(key, type, (state) => remove(state, edit.part))
        return { kind: 'remove', parts, ...outcome() }
      }
      case 'delete': {
        // Deleting a counter that the member has is a clear, which must keep concurrent additions.
        const isClear = kv.entry(key)?.codecId === counter.codecId
        await kv.delete(key)
        return isClear ? { kind: 'remove', parts: present, ...outcome() } : { kind: 'delete', ...outcome() }
      }
      case 'keep': {
        if (present.length === 0) return undefined
        const id = this.#kept.length + 1
        this.#kept.push({ id, key, state: kv.get(key, type) })
        return { kind: 'keep', id, ...outcome() }
      }
      case 'write-back': {
        const copies = this.#kept.filter((kept) => typeOf(kept.key) === name)
        const copy = copies[Math.floor(edit.choice * copies.length)]
        if (copy === undefined) return undefined
        const { via } = edit
        const state = via === 'JSON' ? type.fromJson(JSON.parse(JSON.stringify(type.toJson(copy.state)))) : copy.state
        try {
          await (via === 'update' ? kv.update(key, type, () => state) : kv.mergeIn(key, type, state))
        } catch (error) {
          // docs/reference/store.md, "Outdated copies": an update does not remove later writes.
          if (String(error).includes('lacks some of the stored data')) return undefined
          throw error
        }
        return { kind: 'write-back', id: copy.id, via, ...outcome() }
      }
    }
  }

  #read(isFinal = false): void {
    const values = this.#members.map(({ running }) => running && valuesIn(running.node))
    const watched = this.#members.map(({ running }) => running && { ...running.watcher.view })
    this.#record({ kind: 'read', values, watched, isFinal })
  }

  #record(happening: Happening): void {
    this.#events.push({ ...happening, atMs: this.#world.now, trueMs: this.#wallNow() + this.#skippedMs })
  }
}

const partOf = ({ key, part }: { readonly key: Key; readonly part: string }): string =>
  typeOf(key) === 'register' ? 'value' : part

const valuesIn = (node: HearsayNode): Record<Key, Parts> =>
  Object.fromEntries(keys.map((key) => [key, partsOf(node, key)])) as Record<Key, Parts>

function partsOf({ kv }: HearsayNode, key: Key): Parts {
  const { parts } = valuesOf[typeOf(key)]
  const state = kv.get(key)
  return state === undefined ? {} : parts(state)
}
