/** Seeds from a file. */
import { resolve } from 'node:path'
import type { SeedProvider } from './seed-list.ts'
import { pollFile, readText } from './system.ts'

/** Seeds from a file, separated by line ends, spaces or commas; a `#` begins a comment. The file is checked for changes every `pollMs`. */
export function fileProvider(path: string, pollMs = 2000): SeedProvider {
  const file = resolve(path)
  return {
    name: `file ${path}`,
    seeds: async ({ signal }) => seedsIn(await readText(file, signal)),
    watch: (changed, { signal }) => pollFile(file, pollMs, changed, signal),
  }
}

const seedsIn = (text: string): string[] =>
  text
    .replace(/#.*/g, '')
    .split(/[\s,]+/)
    .filter(Boolean)
