/** A database with one row per key, which fails, stalls and commits late. It outlives its clients. */
import type { World } from '@hearsay/simulator'
import type { Ledger, Write } from './ledger.ts'

export interface Row {
  readonly version: number
  readonly ops: readonly number[]
  readonly setting: number
  readonly updatedAt: number
}

export const DATABASE_FAULTS = [
  'down',
  'failing writes',
  'locked table',
  'locked rows',
  'lost responses',
  'late commits',
] as const
export type DatabaseFault = (typeof DATABASE_FAULTS)[number]

const EPOCH_MS = 1.8e12
const MAX_LATENCY_MS = 20

export class Database {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #random: () => number
  readonly #rows = new Map<string, Row>()
  #fault: DatabaseFault | undefined
  #recoversAtMs = 0

  constructor(world: World, ledger: Ledger) {
    this.#world = world
    this.#ledger = ledger
    this.#random = world.random('database')
  }

  /** Remaining duration of the current fault. */
  get faultMs(): number {
    return Math.max(0, this.#recoversAtMs - this.#world.now)
  }

  fail(fault: DatabaseFault, durationMs: number): void {
    this.#fault = fault
    this.#recoversAtMs = this.#world.now + durationMs
    this.#ledger.trace(`database: ${fault} for ${durationMs} ms`)
    this.#ledger.count(`database: ${fault}`)
    this.#ledger.databaseFailed()
  }

  row(key: string): Row {
    return this.#rows.get(key) ?? { version: 0, ops: [], setting: 0, updatedAt: EPOCH_MS }
  }

  async read(key: string): Promise<Row | 'error'> {
    await this.#sleep(this.#latency() + (this.#has('locked table') ? this.faultMs : 0))
    return this.#has('down') ? 'error' : this.row(key)
  }

  /** Writes a row, provided that it has this version. */
  async write(write: Write, version: number): Promise<'committed' | 'refused' | 'error'> {
    if (this.#has('down', 'failing writes')) return 'error'
    const { key, ops } = write
    const isLate = this.#has('late commits')
    const isResponseLost = this.#has('lost responses')
    const stalledShare = this.#has('locked table', 'locked rows') ? 1 : isLate ? this.#random() : 0
    const outcome = this.#sleep(this.#latency() + stalledShare * this.faultMs).then(() => {
      if (version !== this.row(key).version) return 'refused'
      this.#ledger.committed(write)
      this.#rows.set(key, {
        version: version + 1,
        ops: [...ops],
        setting: write.setting,
        updatedAt: EPOCH_MS + Math.round(this.#world.now),
      })
      return isResponseLost ? 'error' : 'committed'
    })
    return isLate ? 'error' : outcome
  }

  #has(...faults: DatabaseFault[]): boolean {
    return this.faultMs > 0 && faults.includes(this.#fault!)
  }

  #latency(): number {
    return this.#random() * MAX_LATENCY_MS
  }

  #sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.#world.schedule(durationMs, resolve))
  }
}
