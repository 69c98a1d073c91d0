/** Known differences from the recorded libraries, with their reasons. A test fails when one no longer exists. */
import type { Library, Vector } from './vectors.ts'

interface Difference {
  readonly why: string
  readonly ids: readonly string[]
  /** Which versions differ. Default: all. */
  readonly from?: (library: Library) => boolean
}

const isOld = ({ version }: Library) => version === 'v0.5.0'
const isNewer = (library: Library) => !isOld(library)
const each = (prefix: string, names: readonly string[]) => names.map((name) => prefix + name)

const arrays = ['array empty', 'array of bytes', 'array of u8', 'array of i16', 'array of nil', 'array16', 'array32']
const maps = ['map empty', 'map', 'map16', 'map32']
const binaries = ['bin8', 'bin16', 'bin32']

const differences: readonly Difference[] = [
  {
    why: 'a map as bytes is refused: no peer sends it',
    ids: [...each('messages/field types/bytes/', maps), ...each('messages/field types/versions/', maps)],
  },
  {
    why: 'an array in place of a struct is refused: no peer sends it',
    ids: [
      ...each('messages/field types/struct/', [...arrays, 'array with 300']),
      ...each('messages/unusual forms/', ['array form', 'array form, too long', 'array16 form', 'array form, empty']),
      'messages/unusual forms/ping array form, short',
    ],
  },
  {
    why: 'an array in place of a field name is refused: no peer sends it',
    ids: [...each('messages/field types/key/', arrays.slice(1)), 'messages/field types/known key/array'],
    from: isNewer,
  },
  {
    why: 'numbers beyond 2^53 are read near their value: all of them are out of every bound',
    ids: each('messages/field types/int/', ['u64 2^53+1', 'u64 2^63', 'i64 2^53+1', 'i64 -2^63']),
  },
  {
    why: 'the older codec takes no binary or array for text or a field name; we do what the newer one does',
    ids: [
      ...each('messages/field types/string/', [...binaries, 'bin8 empty', ...arrays]),
      ...each('messages/field types/key/', binaries),
      ...each('messages/field types/known key/', binaries),
    ],
    from: isOld,
  },
  {
    why: 'the older codec reads empty bytes as nil; we do what the newer one does',
    ids: each('messages/field types/bytes/', ['raw empty', 'str8 empty', 'bin8 empty']),
    from: isOld,
  },
  {
    why: 'the older codec passes an empty field name by; we do what the newer one does',
    ids: [
      'messages/field types/key/nil',
      'messages/field types/key/raw empty',
      'messages/field types/key/str8 empty',
      'messages/unusual forms/empty key',
      'messages/unusual forms/nil key',
    ],
    from: isOld,
  },
  {
    why: 'the older codec passes times of any length by; we do what the newer one does',
    ids: each('messages/unusual forms/unknown key/', ['time of 1', 'time of 3']),
    from: isOld,
  },
  {
    why: 'the older codec nests without a bound; we do what the newer one does',
    ids: ['messages/unusual forms/1023 arrays', 'messages/unusual forms/1023 arrays, the last one empty'],
    from: isOld,
  },
  {
    why: 'we expand up to 40 MiB, as v0.7.0 does; versions before it have no bound',
    ids: ['layers/lzw limit/41943041 bytes'],
    from: ({ version }) => ['v0.5.0', 'v0.5.4', 'v0.6.0'].includes(version),
  },
  {
    why: 'we expand up to 40 MiB, the fork up to 21 MiB',
    ids: ['layers/lzw limit/22020097 bytes', 'layers/lzw limit/41943040 bytes'],
    from: ({ module }) => module.includes('grafana'),
  },
]

/** Returns the vectors for which hearsay's result is known to differ from the library's, in order. */
export function differing(library: Library, lines: readonly Vector[]): string[] {
  const ids = new Set(differences.flatMap(({ ids, from }) => (from === undefined || from(library) ? ids : [])))
  return lines.map(({ id }) => id).filter((id) => ids.has(id))
}
