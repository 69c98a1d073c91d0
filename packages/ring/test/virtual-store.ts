/** A store and a clock for tests. Like the real store, it keeps tombstones but hides them from readers. */
import type { UnixMs, ValueType } from '@hearsay/kv/contract'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import type { RingDesc } from '../src/instances/ring-desc.ts'
import type { RingStore } from '../src/options/ring-options.ts'
import type { RingSystem } from '../src/system.ts'

/** A manually advanced clock. Timers fire in order of due time, then of creation. */
export class VirtualSystem implements RingSystem {
  /** Monotonic milliseconds. */
  time = 0
  /** Wall-clock milliseconds at monotonic 0; changing it sets the clock. */
  epoch = 1_000_000_000
  #timers: { at: number; run: () => void; hold: boolean }[] = []
  #seed = Math.abs(varied()) % 0x7fff_ffff

  now = (): number => this.time
  wallNow = (): UnixMs => (this.epoch + this.time) as UnixMs
  arm = (delayMs: number, run: () => void, hold = false): (() => void) => {
    const timer = { at: this.time + Math.max(0, delayMs), run, hold }
    this.#timers.push(timer)
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer)
    }
  }
  /** A small deterministic multiplicative generator, good enough for tokens. */
  random = (): number => {
    this.#seed = (this.#seed * 48271) % 0x7fff_ffff
    return this.#seed / 0x7fff_ffff
  }

  /** Advances time, firing each timer at its due time and flushing the promises that it starts. */
  async advance(ms: number): Promise<void> {
    const end = this.time + ms
    await settle()
    for (;;) {
      const next = this.#timers.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)[0]
      if (next === undefined) break
      this.#timers = this.#timers.filter((timer) => timer !== next)
      this.time = Math.max(this.time, next.at)
      next.run()
      await settle()
    }
    this.time = end
  }

  get armed(): number {
    return this.#timers.length
  }

  /** Whether a timer keeps the process running. */
  get isHeld(): boolean {
    return this.#timers.some(({ hold }) => hold)
  }
}

/** Flushes pending promise continuations. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve()
}

/** A store that several rings can share. It holds one value, by default an instance ring. */
export class VirtualStore<Value = RingDesc> implements RingStore {
  readonly system: VirtualSystem
  readonly #type: ValueType<Value>
  /** The stored value, including tombstones. */
  ring: Value
  /** While set, every update rejects with this error. */
  failure: Error | undefined
  #visible: { of: Value; ring: Value } | undefined
  #watchers = new Set<() => void>()

  constructor(system: VirtualSystem, type: ValueType<Value> = ringDesc as unknown as ValueType<Value>) {
    this.system = system
    this.#type = type
    this.ring = type.empty()
  }

  get<State>(_key: string, _type: ValueType<State>): State | undefined {
    if (this.#visible?.of !== this.ring)
      this.#visible = { of: this.ring, ring: this.#type.dropTombstones(this.ring, undefined).state }
    return this.#visible!.ring as unknown as State
  }

  async update<State>(key: string, type: ValueType<State>, fn: (state: State) => State): Promise<{ changed: boolean }> {
    if (this.failure !== undefined) throw this.failure
    const next = fn(this.get(key, type) as State) as unknown as Value
    return { changed: this.#store(this.#type.replace(this.ring, next, this.system.wallNow())) }
  }

  /** Merges a value as if it had been received from a peer. */
  receive(incoming: Value): boolean {
    return this.#store(this.#type.merge(this.ring, incoming, this.system.wallNow()))
  }

  watch(_key: string, { signal }: { readonly signal: AbortSignal }): AsyncIterable<unknown> {
    let pending = false
    let wake: () => void = () => {}
    const note = (): void => {
      pending = true
      wake()
    }
    this.#watchers.add(note)
    signal.addEventListener('abort', () => wake(), { once: true })
    const watchers = this.#watchers
    return (async function* () {
      try {
        while (!signal.aborted) {
          if (pending) {
            pending = false
            yield 'changed'
          } else await new Promise<void>((resolve) => (wake = resolve))
        }
      } finally {
        watchers.delete(note)
      }
    })()
  }

  #store({ state, change }: { state: Value; change: Value | undefined }): boolean {
    this.ring = state
    if (change === undefined) return false
    for (const watcher of this.#watchers) watcher()
    return true
  }
}
