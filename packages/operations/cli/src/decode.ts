/** `hearsay decode`: prints a packet or a stream as an annotated dump. */

import { decodeKey, keyProblems, mergeKeys, readKeyFile } from '@hearsay/config/internal'
import { printableJson } from '@hearsay/runtime/internal'
import { decodeText, readAtMost } from '@hearsay/runtime/internal/files'
import { type Dump, type DumpOptions, dumpPacket, dumpStream, formatDump, formatProblem } from '@hearsay/wire/dump'
import { MAX_LABEL_BYTES } from '@hearsay/wire/internal'
import { exitCodes } from './errors.ts'
import type { CliIo } from './io.ts'
import { printable } from './output.ts'
import { fileExists } from './system.ts'

/** Maximum number of bytes of one entry shown in the JSON output of `hearsay decode`. */
const MAX_JSON_BYTES = 4096

/** The options of `hearsay decode`, as parsed by commander. */
export interface DecodeFlags {
  readonly file?: string
  readonly raw?: boolean
  readonly packet?: boolean
  readonly stream?: boolean
  readonly reply?: boolean
  readonly key?: readonly string[]
  readonly keyFile?: string
  readonly label?: string
  readonly framing?: string
  readonly json?: boolean
}

/**
 * Prints the dump on stdout and problems on stderr. Returns the exit status: 0 if a member would accept the whole
 * input, 1 if it would not, and 2 for invalid arguments, which are all reported at once.
 */
export function decode(given: readonly string[], options: DecodeFlags, io: CliIo): number {
  const [hex, flags] = withFile(given, options)
  const wrong: string[] = [...contradictions(hex, flags)]
  const keys = allKeys(flags, wrong)
  const bytes =
    wrong.length > 0 && hex.length === 0 && flags.file === undefined ? undefined : input(hex, flags, io, wrong)
  if (wrong.length > 0 || bytes === undefined) {
    io.stderr(wrong.map((problem) => `hearsay: ${printable(problem)}\n`).join(''))
    return exitCodes.usage
  }
  const dump = dumpAs(bytes, flags, keys)
  if (flags.json) io.stdout(`${printableJson(toJson(dump))}\n`)
  else {
    io.stdout(formatDump(dump, { colour: io.stdoutColour ?? false, problems: false }))
    for (const problem of dump.problems) io.stderr(`hearsay: ${formatProblem(problem)}\n`)
    if (dump.omittedProblems > 0) io.stderr(`hearsay: ${dump.omittedProblems} more problems\n`)
  }
  return dump.problems.length === 0 ? exitCodes.ok : exitCodes.failed
}

/** Treats a single argument as `--file` if it is not hex and names an existing file. */
function withFile(hex: readonly string[], flags: DecodeFlags): [hex: readonly string[], flags: DecodeFlags] {
  const [file = ''] = hex
  const isFile = hex.length === 1 && flags.file === undefined && !parseHex(file).ok && fileExists(file)
  return isFile ? [[], { ...flags, file }] : [hex, flags]
}

function* contradictions(hex: readonly string[], flags: DecodeFlags): Generator<string> {
  if (flags.packet && (flags.stream || flags.reply)) yield '--packet: cannot be combined with --stream or --reply'
  if (flags.file !== undefined && hex.length > 0) yield '--file: cannot be combined with hex arguments'
  if (flags.raw && hex.length > 0 && !isStdin(hex)) yield '--raw: cannot be combined with hex arguments'
  if (hex.length > 1 && hex.includes('-')) yield '-: cannot be combined with hex arguments'
  if (flags.framing !== undefined && flags.framing !== 'dskit') yield '--framing: must be dskit'
  if (flags.label !== undefined && Buffer.byteLength(flags.label) > MAX_LABEL_BYTES)
    yield `--label: must be at most ${MAX_LABEL_BYTES} bytes`
}

const isStdin = (hex: readonly string[]): boolean => hex.length === 1 && hex[0] === '-'

function input(hex: readonly string[], flags: DecodeFlags, io: CliIo, wrong: string[]): Uint8Array | undefined {
  const detect = (read: Input) => (read.ok && !flags.raw ? detectHex(read.bytes) : read)
  let named = 'the argument'
  let found: Input
  if (flags.file !== undefined) {
    named = `--file: ${flags.file}`
    found = detect(readInput(flags.file))
  } else if (hex.length === 0 || isStdin(hex)) {
    named = 'standard input'
    const given = io.stdin && new TextEncoder().encode(io.stdin())
    found = detect(given ? { ok: true, bytes: given } : readInput(0))
  } else found = parseHex(hex.join(' '))
  if (found.ok) return found.bytes
  wrong.push(`${named} ${found.problem}`)
  return undefined
}

/**
 * Returns the keys from `--key`, followed by those from `--key-file`. Appends errors, which never contain a key, to
 * `wrong`.
 */
function allKeys({ key: given = [], keyFile }: DecodeFlags, wrong: string[]): readonly Uint8Array[] {
  const ofOptions = keyProblems(given)
  const file = keyFile === undefined ? { keys: [], problems: [] } : readKeyFile(keyFile)
  const { keys, problem } = mergeKeys(ofOptions.length > 0 ? [] : given.map(decodeKey), file.keys)
  wrong.push(...ofOptions.map((each) => `--key: ${each}`), ...file.problems.map((each) => `--key-file: ${each}`))
  if (problem !== undefined) wrong.push(`--key: there are ${problem}`)
  return keys
}

function dumpAs(bytes: Uint8Array, flags: DecodeFlags, keys: readonly Uint8Array[]): Dump {
  const options: DumpOptions & { labelMode?: 'strict' } = {
    keys,
    ...(flags.label === undefined ? {} : { label: flags.label, labelMode: 'strict' }),
    ...(flags.framing === 'dskit' ? { framing: 'dskit' } : {}),
  }
  // The first byte of a dskit connection is its type, and 2 means a stream.
  const isStream = flags.stream || flags.reply || (flags.framing === 'dskit' && !flags.packet && bytes[0] === 2)
  return isStream
    ? dumpStream(bytes, { ...options, role: flags.reply ? 'initiator' : 'acceptor' })
    : dumpPacket(bytes, options)
}

const toJson = ({ entries, ...dump }: Dump) => ({
  ...dump,
  entries: entries.map(({ bytes, ...entry }) => {
    if (bytes === undefined) return entry
    const hex = bytes.subarray(0, MAX_JSON_BYTES).toHex()
    return bytes.length > MAX_JSON_BYTES
      ? { ...entry, hex, hiddenBytes: bytes.length - MAX_JSON_BYTES }
      : { ...entry, hex }
  }),
})

/** Maximum input size of `hearsay decode`. It is far above the size of any packet or push/pull. @limit */
export const MAX_INPUT_BYTES = 64 * 1024 * 1024

/** The input bytes, or an error phrase to print after the name of the input. */
type Input = { readonly ok: true; readonly bytes: Uint8Array } | { readonly ok: false; readonly problem: string }

/** Reads a file, or standard input for 0. */
function readInput(source: string | 0): Input {
  try {
    return { ok: true, bytes: readAtMost(source, MAX_INPUT_BYTES) }
  } catch (error) {
    if (error instanceof RangeError) return { ok: false, problem: error.message }
    return { ok: false, problem: `cannot be read (${(error as NodeJS.ErrnoException).code ?? 'unknown reason'})` }
  }
}

/**
 * Parses printable input as hex and treats anything else as raw bytes. No packet or stream begins with printable text.
 */
function detectHex(bytes: Uint8Array): Input {
  try {
    const text = decodeText(bytes)
    return /[^\t\n\x20-\x7e\xa0]/.test(text) ? { ok: true, bytes } : parseHex(text)
  } catch {
    return { ok: true, bytes }
  }
}

/** Reads pairs of hex digits, with white space, colons, commas or `0x` between them. */
function parseHex(text: string): Input {
  // The replacement has the same length, so positions stay valid.
  const digits = text.replace(/0x|\\x/gi, '  ').replace(/[\s:,]/g, ' ')
  const foreign = /[^0-9a-f ]/i.exec(digits)
  if (foreign)
    return { ok: false, problem: `is not hex at ${position(text, foreign.index)}: ${JSON.stringify(foreign[0])}` }
  const pairs = digits.replaceAll(' ', '')
  if (pairs.length % 2 !== 0) return { ok: false, problem: `has ${pairs.length} hex digits, an odd number` }
  return { ok: true, bytes: new Uint8Array(Buffer.from(pairs, 'hex')) }
}

function position(text: string, index: number): string {
  const before = text.slice(0, index).split('\n')
  return `line ${before.length}, column ${before.at(-1)!.length + 1}`
}
