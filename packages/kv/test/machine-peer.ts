import { decodeFullState, decodePair } from '../src/replica/codec.ts'
import type { KvEffect, KvInput, KvOutcome, PairChannel } from '../src/replica/inputs-effects.ts'
import { KvMachine } from '../src/replica/machine.ts'
import type { KvBroadcast } from '../src/types/delegate.ts'
import type { KvMachineOptions } from '../src/types/options.ts'
import { asUnixMs } from '../src/types/system.ts'
import { type LastWriterMapJson, lastWriterMap } from '../src/values/last-writer-map.ts'

/** The map type used in the tests. */
export const mapType = lastWriterMap<unknown>()

/** The map type with dskit's sticky deletion rule. */
export const { writtenAfter: _, ...stickyType } = mapType

/** The wall clock when a test begins. */
export const START = 1_700_000_000_000

type Times = { readonly [name: string]: number | readonly [value: unknown, timestampMs: number] }

/**
 * Builds a state. `{ a: 5 }` is 'v' written at START + 5, `{ a: [x, 5] }` is the value x, and an x of `undefined` is a
 * tombstone.
 */
export function stateOf(times: Times) {
  const entries = Object.entries(times).map(([name, written]) => {
    const [value, at] = typeof written === 'number' ? ['v', written] : written
    const timestampMs = START + at
    return [name, value === undefined ? { deleted: true, timestampMs } : { value, timestampMs }] as const
  })
  return mapType.fromJson({ entries: Object.fromEntries(entries) })
}

/** How {@link contents} shows a tombstone. */
export const GONE = Symbol('tombstone')

/** Returns the entries of a state, including tombstones. */
export function contents(state: unknown): { [name: string]: unknown } {
  const json = mapType.toJson(state as never) as LastWriterMapJson
  return Object.fromEntries(
    Object.entries(json.entries).map(([name, entry]) => [name, entry.deleted ? GONE : entry.value]),
  )
}

/** A state machine with manual clocks that records its effects. */
export class Peer {
  readonly machine: KvMachine
  now = 0
  readonly effects: KvEffect[] = []

  constructor(options: KvMachineOptions = {}, types: readonly unknown[] = [mapType]) {
    this.machine = new KvMachine(options)
    for (const type of types) this.handle({ kind: 'declare', type: type as typeof mapType })
    this.effects.length = 0
  }

  get wallNow() {
    return asUnixMs(START + this.now)
  }

  handle(input: KvInput): readonly KvEffect[] {
    const effects = this.machine.handle(input, this.now, this.wallNow)
    this.effects.push(...effects)
    return effects
  }

  /** A local edit, which replaces the value when a version is given. */
  write(key: string, state: unknown, expectedVersion = 0): KvOutcome {
    const mode = expectedVersion > 0 ? 'replace' : 'merge'
    return settled(this.handle({ kind: 'write', mode, key, codecId: mapType.codecId, state, expectedVersion }))
  }

  delete(key: string): KvOutcome {
    return settled(this.handle({ kind: 'delete', key }))
  }

  /** Receives one broadcast. */
  receive(payload: Uint8Array, channel: PairChannel = 'broadcast'): KvOutcome {
    return received(this.handle({ kind: 'remote-pairs', pairs: [{ pair: decodePair(payload)!, channel }] }))
  }

  /** Receives a full state. */
  receiveState(state: Uint8Array): readonly KvOutcome[] {
    return decodeFullState(state).pairs.map((pair) =>
      received(this.handle({ kind: 'remote-pairs', pairs: [{ pair, channel: 'full-state' }] })),
    )
  }

  /** Advances both clocks, and handles the deadlines in between. */
  advance(byMs: number): void {
    const until = this.now + byMs
    for (let next = this.machine.nextDeadline(); next && next.at <= until; next = this.machine.nextDeadline()) {
      this.now = next.at
      this.handle({ kind: 'deadline' })
    }
    this.now = until
  }

  /** Returns the broadcasts since the last call. */
  takeBroadcasts(): readonly KvBroadcast[] {
    const items = this.effects.flatMap((effect) => (effect.kind === 'broadcast' ? [effect.item] : []))
    this.effects.length = 0
    return items
  }

  /** Returns the keys of the recorded watcher notifications. */
  notified(): readonly string[] {
    return this.effects.flatMap((effect) => (effect.kind === 'notify' ? [effect.note.key] : []))
  }

  /** Returns the visible entries of a key. */
  seen(key: string): { [name: string]: unknown } | undefined {
    const entry = this.machine.entry(key)
    return entry && contents(entry.visible)
  }
}

/** Delivers every broadcast to every other peer until there are no more. Returns all of them. */
export function gossip(peers: readonly Peer[]): readonly KvBroadcast[] {
  const travelled: KvBroadcast[] = []
  for (let quiet = false; !quiet;) {
    quiet = true
    for (const from of peers) {
      for (const item of from.takeBroadcasts()) {
        quiet = false
        travelled.push(item)
        for (const to of peers) if (to !== from) to.receive(item.payload)
      }
    }
  }
  return travelled
}

/** One push/pull. The responder answers before it merges. */
export function pushPull(initiator: Peer, responder: Peer): void {
  const asked = initiator.machine.fullState()
  const answered = responder.machine.fullState()
  responder.receiveState(asked)
  initiator.receiveState(answered)
}

function settled(effects: readonly KvEffect[]): KvOutcome {
  const last = effects[effects.length - 1]
  if (last?.kind !== 'settled') throw new Error('an edit must be settled')
  return last.outcome
}

function received(effects: readonly KvEffect[]): KvOutcome {
  const last = effects[effects.length - 1]
  if (last?.kind !== 'received') throw new Error('a pair must be accounted for')
  return last.outcome
}
