/**
 * A stand-in for a database that all processes share: the file `ROOM/VERSION.json` for each saved version of a room.
 */
import { randomUUID } from 'node:crypto'
import { link, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

export class Database {
  #directory

  constructor(directory) {
    this.#directory = directory
  }

  /** Returns the newest version of a room, or an empty room. */
  async load(id) {
    const folder = join(this.#directory, id)
    await mkdir(folder, { recursive: true })
    const versions = (await readdir(folder)).filter((file) => file.endsWith('.json'))
    const version = versions.reduce((newest, file) => Math.max(newest, Number.parseInt(file, 10)), 0)
    const ops = version === 0 ? [] : JSON.parse(await readFile(join(folder, `${version}.json`), 'utf8'))
    return { version, ops }
  }

  /**
   * Stores the next version of a loaded room. Returns `false` if another copy of the room has already done so.
   * In SQL: UPDATE rooms SET ops = $1, version = version + 1 WHERE id = $2 AND version = $3
   */
  async save(id, room) {
    const draft = join(this.#directory, id, `${randomUUID()}.draft`)
    try {
      await writeFile(draft, JSON.stringify(room.ops))
      // Creating a link is atomic, and fails if the name exists.
      await link(draft, join(this.#directory, id, `${room.version + 1}.json`))
      room.version++
      return true
    } catch (error) {
      if (error.code === 'EEXIST') return false
      throw error
    } finally {
      await rm(draft, { force: true })
    }
  }
}
