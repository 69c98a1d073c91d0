// Goal: the public entry points export what the manual shows and the types that it needs, and nothing else. Method: the
// TypeScript compiler lists the exports and follows their declarations, and the names are looked up in the manual.

import { readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { packageFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { sourceFiles } from '@hearsay/bootstrap/source-files.mjs'
import { surfaceProblems } from '@hearsay/generate/public-api.mjs'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')

/** The source file of each entry point. */
const entryPoints = packageFolders(root).flatMap((folder) => {
  const { exports = {} }: { exports?: Record<string, Record<string, string>> } = JSON.parse(
    readFileSync(join(root, folder, 'package.json'), 'utf8'),
  )
  return Object.values(exports).flatMap(({ '@hearsay/source': source }) =>
    source && !source.includes('*') ? [join(root, folder, source)] : [],
  )
})

/**
 * The guides, the reference and the READMEs. The table of limits is excluded, because it also lists private constants.
 */
const isManual = (file: string): boolean =>
  /^(README|(docs|packages|apps|examples)\/.*)\.md$/.test(file) &&
  !/^docs\/(measurements\/|reference\/limits\.md)|CHANGELOG/.test(file)

/** Returns a page's code and the calls and errors that have a heading, or the imports of an example. */
function shownCode(file: string): string[] {
  const matches = (pattern: RegExp) => readFileSync(join(root, file), 'utf8').match(pattern) ?? []
  if (isManual(file)) return matches(/```[\s\S]*?```|`[^`]+`|^#+ \w+(Error$|\()/gm)
  return /^examples\/[^/]+\/src\//.test(file) ? matches(/\{[^{}]*\}(?= from '@hearsay\/)/g) : []
}

const shownNames = new Set(
  sourceFiles(root)
    .flatMap(shownCode)
    .flatMap((code) => code.match(/\w+/g) ?? []),
)

/** Types that users need not name, by the public name whose signatures have them. Most are for calls within hearsay. */
const privateTypes: Record<string, string[]> = {
  Beliefs: ['Effect', 'Input'],
  Counter: ['Counts', 'PendingCount'],
  CounterJson: ['CountJson'],
  Laws: ['Effect', 'Input'],
  Leadership: ['Acquire'],
  MessageHistory: ['KvBroadcast', 'KvEffect'],
  Network: ['Codec', 'Input', 'Listener', 'Observers', 'PacketFlight', 'Port'],
  NodeHooks: ['Effect'],
  Observation: ['Origin'],
  Observer: ['Effect', 'Input'],
  PeerTable: ['Circle'],
  RemoteRingStore: ['Backend'],
  RingChange: ['RingMoment'],
  // This alias resolves to the `Duplex` of node:stream, by which users name it.
  RingStream: ['Duplex'],
  RingView: ['Roster', 'ViewOptions'],
  SimNode: ['Input', 'Machine', 'Maker', 'NodeProcess'],
  StreamHandler: ['Duplex'],
  StreamMethods: ['Duplex'],
  TenantShard: ['RingMoment'],
}

describe('the public entry points', () => {
  const { unshownValues, unneededTypes, missingTypes } = surfaceProblems(shownNames)

  it('export only functions and constants that the manual shows', () => {
    expect(unshownValues).toEqual([])
  })

  it('export only types and classes that the manual shows, or that a shown name refers to', () => {
    expect(unneededTypes).toEqual([])
  })

  it('export the types of the parameters and results in their signatures', () => {
    expect(missingTypes).toEqual(privateTypes)
  })
})

const typeExport = /^export\s+(type\s+)?\{([^}]*)\}\s+from\s+'([^']+)'/gm

// A type-only export of a class or function compiles, but is missing at run time.
it('no entry point exports a value as a type only', async () => {
  const hidden: string[] = []
  let typeCount = 0
  for (const file of entryPoints)
    for (const [, allTypes, list = '', from = ''] of readFileSync(file, 'utf8').matchAll(typeExport)) {
      const names = list.split(',').map((name) => name.trim())
      const types = names.flatMap(
        (name) => /^(?:type\s+)(\w+)/.exec(name)?.[1] ?? (allTypes ? name.split(' ')[0]! : []),
      )
      typeCount += types.length
      const values: object = await import(from.startsWith('.') ? join(dirname(file), from) : from)
      for (const name of types) if (name !== '' && name in values) hidden.push(`${name} in ${file.slice(root.length)}`)
    }
  expect(typeCount).toBeGreaterThan(100)
  expect(hidden).toEqual([])
}, 60_000)

it('every published package has the script that makes `npm pack` produce a standalone tarball', () => {
  for (const folder of packageFolders(root)) {
    const manifest = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'))
    const script = posix.relative(folder, 'tooling/release/pack.mjs')
    if (!manifest.private) expect(manifest.scripts.postpack, manifest.name).toBe(`node ${script} --replace`)
  }
})
