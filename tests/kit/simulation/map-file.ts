/** A stand-in for the file of a replicated map. It outlasts the processes that open it, and keeps only their commits. */
import { DatabaseSync } from 'node:sqlite'

export class MapFile {
  /** Called before each commit, which fails if this throws. */
  beforeCommit: (() => void) | undefined
  #image: Uint8Array | undefined
  #database: DatabaseSync | undefined

  /** The value for the option `storage`. */
  readonly storage = { kind: 'sqlite-file', open: (): DatabaseSync => this.#open() } as const

  /** Called when the process has ended. Whatever its code still does cannot reach the file. */
  release(): void {
    const database = this.#database
    if (database === undefined) return
    if (database.isTransaction) database.exec('ROLLBACK')
    this.#image = database.serialize()
    this.#database = undefined
  }

  /** Returns a copy of the file as the last process left it. */
  copy(): MapFile {
    const copy = new MapFile()
    copy.#image = this.#image
    return copy
  }

  #open(): DatabaseSync {
    this.release()
    const database = new DatabaseSync(':memory:')
    if (this.#image) database.deserialize(this.#image)
    const exec = database.exec.bind(database)
    database.close = () => {}
    database.exec = (sql) => {
      if (sql === 'COMMIT') this.beforeCommit?.()
      exec(sql)
    }
    this.#database = database
    return database
  }
}
