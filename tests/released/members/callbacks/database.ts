/** A table on virtual time, with the switches that faults use. */
import type { World } from '@hearsay/simulator'

export interface Row {
  /** The numbers of the calls that were written. */
  ops: number[]
  version: number
}

type Interceptor = (commit: () => boolean) => boolean | Promise<boolean>

export function fail(): never {
  throw new Error('the database is down')
}

export class Database {
  readonly #world: World
  readonly #rows = new Map<string, Row>()
  isDown = false
  /** Decides whether and when a write commits, and what its client sees. */
  intercept: ((key: string) => Interceptor | undefined) | undefined

  constructor(world: World) {
    this.#world = world
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#world.schedule(ms, resolve))
  }

  row(key: string): Row {
    if (!this.#rows.has(key)) this.#rows.set(key, { ops: [], version: 0 })
    return this.#rows.get(key)!
  }

  async read(key: string): Promise<Row> {
    await this.sleep(2)
    if (this.isDown) fail()
    return structuredClone(this.row(key))
  }

  replace(key: string, ops: Iterable<number>, where: Partial<Row> = {}): Promise<boolean> {
    const sent = [...ops]
    return this.write(key, () => sent, where)
  }

  append(key: string, ops: Iterable<number>, where: Partial<Row> = {}): Promise<boolean> {
    const sent = [...ops]
    return this.write(key, (stored) => [...stored, ...sent], where)
  }

  /** Runs one atomic statement. Resolves with whether the row matched `where`. */
  async write(key: string, update: (ops: number[]) => number[], where: Partial<Row> = {}): Promise<boolean> {
    const row = this.row(key)
    const commit = (): boolean => {
      if (Object.entries(where).some(([name, value]) => row[name as keyof Row] !== value)) return false
      row.ops = update(row.ops)
      row.version++
      return true
    }
    await this.sleep(2)
    if (this.isDown) fail()
    return this.intercept?.(key)?.(commit) ?? commit()
  }
}
