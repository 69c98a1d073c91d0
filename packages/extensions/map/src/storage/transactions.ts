/** Gives the writes of one turn of the event loop one transaction, and so one flush of the disk. */
import type { DatabaseSync } from 'node:sqlite'
import { droppable } from '@hearsay/runtime/internal'
import type { MapSystem } from '../system.ts'

/** Keeps state outside the database in step with its transactions. */
export interface Participant {
  onBegin(): void
  beforeCommit(): void
  onRollback(): void
}

export class Transactions {
  readonly #database: DatabaseSync
  readonly #system: MapSystem
  readonly #participant: Participant
  #open: PromiseWithResolvers<void> | undefined

  constructor(database: DatabaseSync, system: MapSystem, participant: Participant) {
    this.#database = database
    this.#system = system
    this.#participant = participant
  }

  /** Resolves when all writes so far are committed. Rejects if they are rolled back. */
  get committed(): Promise<void> | undefined {
    return this.#open?.promise
  }

  /** Runs statements in the open transaction. If one fails, SQLite may have undone others, so all of them fail. */
  write<Result>(run: () => Result): Result {
    try {
      if (this.#open === undefined) this.#begin()
      return run()
    } catch (error) {
      this.#rollBack(error)
      throw error
    }
  }

  commit(): void {
    if (this.#open === undefined) return
    try {
      this.#participant.beforeCommit()
      this.#database.exec('COMMIT')
      this.#open.resolve()
      this.#open = undefined
    } catch (error) {
      this.#rollBack(error)
    }
  }

  #begin(): void {
    this.#database.exec('BEGIN')
    this.#open = Promise.withResolvers()
    void droppable(this.#open.promise)
    this.#participant.onBegin()
    this.#system.afterIo(() => this.commit())
  }

  #rollBack(error: unknown): void {
    if (this.#open === undefined) return
    this.#open.reject(error)
    this.#open = undefined
    this.#participant.onRollback()
    if (this.#database.isOpen && this.#database.isTransaction) this.#database.exec('ROLLBACK')
  }
}
