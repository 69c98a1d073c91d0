/** Bundles the hearsay member programs from source, so that they run as plain JavaScript, as in production. */
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from 'esbuild'

const bin = join(import.meta.dirname, '..', '..', 'bin')

/** Builds the member program from the current source, and returns its content-addressed path. */
export const ourMember = (): Promise<string> => built('our-member')

/** Builds the member program with a store, and returns its path. */
export const ourKvMember = (): Promise<string> => built('kv/our-kv-member')

/** Builds the program of a zone with sharded state, and returns its path. */
export const ourZone = (): Promise<string> => built('our-zone')

async function built(source: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, `${source}.ts`)],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    write: false,
    logLevel: 'silent',
  })
  const { contents } = outputFiles[0]!
  const hash = createHash('sha256').update(contents).digest('hex').slice(0, 16)
  const program = join(bin, `${basename(source)}-${hash}.mjs`)
  if (existsSync(program)) return program
  mkdirSync(bin, { recursive: true })
  // Another run may be building the same program, so each writes a temporary file and renames it.
  const fresh = `${program}.${randomUUID()}`
  writeFileSync(fresh, contents)
  renameSync(fresh, program)
  return program
}
