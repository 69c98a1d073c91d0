/**
 * Messages from a real agent, with the inputs that produced them, recorded by
 * `node tests/programs/interop/src/record-serf.mjs`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fromHex } from '@hearsay/encoding'

interface Line {
  readonly id: string
  readonly agent: string
  // biome-ignore lint/suspicious/noExplicitAny: each line has its own fields, and a wrong one fails the comparison
  readonly told: Record<string, any>
  readonly hex: string
}

const file = join(import.meta.dirname, '../../../../tests/programs/interop/vectors/serf/messages.jsonl')
export const lines: readonly Line[] = readFileSync(file, 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Line)

/** One recording, by its id. */
export function recorded(id: string): { readonly told: Line['told']; readonly bytes: Uint8Array } {
  const line = lines.find((each) => each.id === id)
  if (!line) throw new Error(`nothing is recorded as ${id}`)
  return { told: line.told, bytes: fromHex(line.hex) }
}
