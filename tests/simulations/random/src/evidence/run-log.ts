/** Logs one JSON line per run to the experiment's file, and computes digests of traces. */
import { createHash } from 'node:crypto'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The runs of one experiment, in a file that starts empty. */
export class RunLog {
  readonly #path: string

  constructor(folder: string, id: string) {
    mkdirSync(folder, { recursive: true })
    this.#path = join(folder, `${id}.jsonl`)
    writeFileSync(this.#path, '')
  }

  /** Appends the parameters, seed, metrics and trace hash of one run. */
  add(run: object): void {
    appendFileSync(this.#path, `${JSON.stringify(run)}\n`)
  }
}

/** Returns an order-dependent digest of trace hashes, as 16 hex digits. */
export const digest = (hashes: readonly string[]): string =>
  createHash('sha256').update(hashes.join('\n')).digest('hex').slice(0, 16)
