/** Fuzzes the presence receiver and view with intact and damaged updates from an independent model of the sender. */
import { isDeepStrictEqual } from 'node:util'
import { referenceEncode } from '@hearsay/encoding/src/plain-data/reference.ts'
import { Receivers } from '@hearsay/messaging/src/presence/receivers.ts'
import { View } from '@hearsay/messaging/src/presence/view.ts'
import { decodeBody } from '@hearsay/messaging/src/wire/bodies.ts'
import { Format } from '@hearsay/messaging/src/wire/frames.ts'
import { Damage } from './damage.ts'
import { Finding, type FindingKind } from './finding.ts'
import { Flatness } from './flatness.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'

const rooms = ['lobby', 'café/😀', '__proto__', 'x'.repeat(255)]
const keys = ['ann', 'bob', 'constructor', 'é'.repeat(127)]
const metas = [undefined, 0, 'away', { device: 'phone', tabs: [1, 2] }]
/** Values that replace one field of an update or of a change. */
const oddValues = [null, true, -1, 0, 0.5, 2 ** 53, Number.NaN, '', 'x'.repeat(256), [], [[]], {}, new Uint8Array(4097)]
const statuses: readonly unknown[] = ['ok', 'resync', 'rejected']
/** The entries of this member must survive whatever the other one sends. */
const BYSTANDER = { run: 'r', sequence: 1, after: 0, changes: [[1, 0, 'lobby', 'ann', new Uint8Array(0)]], ends: true }

type State = [id: number, version: number, room: string, key: string, meta: unknown]
type Update = Record<string, unknown> & { readonly changes: unknown[] }

const encode = (value: unknown): Uint8Array => referenceEncode(value, 'value', (message) => new Error(message))

/** A model of the sending member: its tracked entries, and the updates that announce them. */
class Owner {
  readonly entries = new Map<number, State>()
  readonly #random: Random
  readonly #run: string
  #sequence = 0

  constructor(random: Random, run: string) {
    this.#random = random
    this.#run = run
  }

  /** Makes random changes. */
  next(): Update {
    const random = this.#random
    const changes = Array.from({ length: random.below(6) }, (_, index) => {
      const id = random.below(24)
      if (random.oneIn(3)) return this.entries.delete(id) ? id : 1000
      const state: State = [id, 8 * this.#sequence + index, random.pick(rooms), random.pick(keys), random.pick(metas)]
      this.entries.set(id, state)
      return onWire(state)
    })
    return { run: this.#run, after: this.#sequence, sequence: ++this.#sequence, changes }
  }

  snapshot(): Update {
    const changes = Array.from(this.entries.values(), onWire)
    return { run: this.#run, after: 0, sequence: ++this.#sequence, changes, ends: true }
  }
}

const onWire = ([id, version, room, key, meta]: State): unknown[] => [
  ...[id, version, room, key],
  meta === undefined ? new Uint8Array(0) : encode(meta),
]

/** The receiving member. */
class Receiver {
  readonly #view = new View()
  readonly #later: (() => void)[] = []
  readonly #receivers = new Receivers(
    {
      system: { now: () => 0, arm: () => () => {}, afterIo: (run) => void this.#later.push(run) },
      live: new Set(['owner', 'bystander']),
      stopped: new AbortController().signal,
      ask: () => new Promise(() => {}),
      warn: () => {},
    },
    this.#view,
  )
  #last: Uint8Array = new Uint8Array(0)

  receive(bytes: Uint8Array, from = 'owner'): unknown {
    this.#last = bytes
    let update: unknown
    try {
      update = decodeBody({ format: Format.data, bytes })
    } catch {
      // The receiver gets nothing, and has to reject that.
    }
    try {
      const status = this.#receivers.receive(from, update)
      while (this.#later.length > 0) this.#later.shift()!()
      return status
    } catch (error) {
      return this.fail('escape', `the receiver threw ${error}`)
    }
  }

  expectStatus(update: Update, expected: string): void {
    const status = this.receive(encode(update))
    if (status !== expected) this.fail('odd-outcome', `an update was answered with ${status} instead of ${expected}`)
  }

  expectEntries(states: Iterable<State>): void {
    const line = (...fields: unknown[]): string => JSON.stringify(fields)
    const expected = Array.from(states, ([, , room, key, meta]) => line('owner', room, key, meta))
    const listed = rooms.flatMap((room) =>
      Array.from(this.#view.room(room)?.entries() ?? [], ({ member, key, meta }) => line(member, room, key, meta)),
    )
    if (!isDeepStrictEqual(listed.sort(), [...expected, line('bystander', 'lobby', 'ann', undefined)].sort()))
      this.fail('wrong-message', 'the view does not list what the members track')
  }

  fail(kind: FindingKind, message: string): never {
    throw new Finding(kind, `${message} (${Buffer.from(this.#last).toString('hex')})`)
  }
}

/** Runs the presence stage, and returns the report lines. Throws a `Finding` on failure. */
export function runPresence({ seed, count, untilMs, say }: StageOptions): readonly string[] {
  const random = new Random(seed)
  const damage = new Damage(random)
  const progress = new Progress('presence updates', say)
  const flatness = new Flatness('presence', count)
  const receiver = new Receiver()
  const spoil = (update: Update): Uint8Array => {
    if (random.oneIn(2)) return damage[random.pick(['flip', 'lie', 'cut', 'stretch'] as const)](encode(update))
    const change = update.changes.find(Array.isArray)
    if (change && random.oneIn(2)) change[random.below(5)] = random.pick(oddValues)
    else update[random.pick(['run', 'sequence', 'after', 'changes', 'ends'])] = random.pick(oddValues)
    return encode(update)
  }
  receiver.receive(encode(BYSTANDER), 'bystander')
  let owner = new Owner(random, 'first')
  receiver.expectStatus(owner.snapshot(), 'ok')
  let done = 0
  for (; done < count && performance.now() < untilMs; done++) {
    const update = owner.next()
    const choice = random.below(8)
    if (choice < 3) {
      const status = receiver.receive(spoil(update))
      if (!statuses.includes(status)) receiver.fail('odd-outcome', `a damaged update was answered with ${status}`)
      if (status === 'rejected') receiver.expectEntries([])
      progress.count(`damaged: ${status}`)
      // Well-formed damage is undetectable and lasts until the sender restarts, so this simulates a restart.
      owner = new Owner(random, `process ${done}`)
      owner.next()
      receiver.expectStatus(owner.snapshot(), 'ok')
    } else if (choice === 3) {
      receiver.expectStatus(owner.next(), 'resync')
      receiver.expectStatus(owner.snapshot(), 'ok')
      progress.count('skipped')
    } else {
      receiver.expectStatus(update, 'ok')
      if (choice === 4) receiver.expectStatus(update, 'ok')
      progress.count(choice === 4 ? 'repeated' : 'intact')
    }
    receiver.expectEntries(owner.entries.values())
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}
