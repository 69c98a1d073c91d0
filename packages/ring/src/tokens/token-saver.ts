/** Saves an instance's tokens, and retries failed saves. */
import { backoff, detached, pause } from '@hearsay/runtime/internal'
import { sameTokens } from '../instances/instance-desc.ts'

import type { RingSystem } from '../system.ts'
import type { SavedTokens, TokenStore } from './tokens.ts'

/** Bounds of the backoff before a failed save is retried. */
const MIN_RETRY_PAUSE_MS = 100
const MAX_RETRY_PAUSE_MS = 30_000

/** Writes the latest tokens to a store, one save at a time, until that succeeds or {@link close} is called. */
export class TokenSaver {
  readonly #store: TokenStore
  readonly #system: RingSystem
  readonly #onFailing: (error: unknown) => void
  readonly #closed = new AbortController()
  // Invariant: at most one save or pause is in flight, and a save starts only for `#latest`. `#saving` resolves once
  // `#latest` is stored, or after a last attempt.
  #latest: Uint32Array | undefined
  #saving: Promise<void> = Promise.resolve()

  /** `onFailing` is called with the first error of each series of failed saves. */
  constructor(store: TokenStore, system: RingSystem, onFailing: (error: unknown) => void) {
    this.#store = store
    this.#system = system
    this.#onFailing = onFailing
  }

  /** Loads the tokens of the previous run. Rejects with the store's error. */
  async load(): Promise<Uint32Array | undefined> {
    this.#latest = await this.#store.load()
    return this.#latest
  }

  /** Like {@link load}, but also accepts tokens of another id than `id`. The next save then writes them again. */
  async loadOfAnyId(id: string): Promise<SavedTokens | undefined> {
    if (!this.#store.loadOfAnyId) return this.load().then((tokens) => tokens && { tokens })
    const saved = await this.#store.loadOfAnyId()
    if (saved && (saved.instance ?? id) === id) this.#latest = saved.tokens
    return saved
  }

  /** Saves tokens in the background, unless there are none or they are unchanged. */
  save(tokens: Uint32Array): void {
    if (tokens.length === 0 || (this.#latest !== undefined && sameTokens(this.#latest, tokens))) return
    this.#latest = tokens
    this.#saving = this.#saving.then(() => this.#saveWithRetries(tokens))
  }

  /** Makes a last attempt if tokens are unsaved. Never rejects. */
  close(): Promise<void> {
    this.#closed.abort()
    return this.#saving
  }

  async #saveWithRetries(tokens: Uint32Array): Promise<void> {
    const { signal } = this.#closed
    const nextPauseMs = backoff(MIN_RETRY_PAUSE_MS, MAX_RETRY_PAUSE_MS, () => this.#system.random())
    for (let attempt = 1; tokens === this.#latest; attempt++) {
      const isLast = signal.aborted
      try {
        return await detached(() => this.#store.save(tokens))
      } catch (error) {
        if (attempt === 1) this.#onFailing(error)
      }
      if (isLast) return
      await pause(this.#system, nextPauseMs(), signal, false)
    }
  }
}
