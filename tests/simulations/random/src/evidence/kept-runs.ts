/** Caches finished runs until their sources change, so that an interrupted experiment can resume. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'

/** The cached runs of one experiment at one commit, in an append-only file. */
export class KeptRuns<Parameters, Result> {
  readonly #path: string | undefined
  readonly #results = new Map<string, Result>()

  /**
   * Caching is disabled without a commit or with uncommitted changes, because the origin of the results would be
   * unknown.
   */
  constructor(folder: string, id: string, commit: string | undefined) {
    if (commit === undefined || !/^[0-9a-f]+$/.test(commit)) return
    mkdirSync(folder, { recursive: true })
    this.#path = join(folder, `${id}-${commit}.kept`)
    if (!existsSync(this.#path)) return
    const text = readFileSync(this.#path, 'utf8')
    const whole = text.slice(0, text.lastIndexOf('\n') + 1)
    // Drops a partially written last line, which would corrupt the next one.
    if (whole.length < text.length) writeFileSync(this.#path, whole)
    for (const line of whole.split('\n').slice(0, -1)) {
      const [key, result] = line.split('\t') as [string, string]
      this.#results.set(key, deserialize(Buffer.from(result, 'base64')) as Result)
    }
  }

  /** Returns the cached result for these parameters. */
  get(parameters: Parameters): Result | undefined {
    return this.#results.get(JSON.stringify(parameters))
  }

  /** Stores a result, including numbers that JSON cannot represent. An existing result is not overwritten. */
  add(parameters: Parameters, result: Result): void {
    const key = JSON.stringify(parameters)
    if (this.#path === undefined || this.#results.has(key)) return
    this.#results.set(key, result)
    appendFileSync(this.#path, `${key}\t${serialize(result).toString('base64')}\n`)
  }
}
