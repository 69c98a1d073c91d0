/** `hearsay kv put`: writes a plain value, or with a flag the stored form of any type. */
import type { WriteJson } from '@hearsay/admin/internal'
import { parseDuration } from '@hearsay/config/internal/client'
import { type Client, isUsableKey, keyPath, RefusedError } from './client.ts'
import { codecIds } from './codec-ids.ts'
import { commandLine, type Options } from './doctor/shell.ts'
import { CommandError, exitCodes } from './errors.ts'
import { jsonLine, printable, type View } from './output.ts'

/** Options of `hearsay kv put`. */
export interface PutOptions {
  /** Whether the JSON is in the stored form, which `codec` implies. */
  readonly stored?: boolean | undefined
  readonly codec?: string | undefined
  readonly ttl?: string | undefined
  /** If set, the value is replaced instead of merged, and only if its version has this ETag. */
  readonly ifMatch?: string | undefined
}

/** The arguments of `hearsay kv put`. */
export interface Put extends PutOptions {
  readonly key: string
  /** The value as JSON text. It is sent as text, because parsing would round numbers and drop repeated fields. */
  readonly text: string
  /** The options that select the daemon. A suggested command repeats them. */
  readonly daemon: Options
}

type Json = Readonly<Record<string, unknown>>

/** Maximum length of a value that a suggested command repeats. */
const MAX_SHOWN_LENGTH = 200

const usage = (message: string): CommandError => new CommandError(printable(message), exitCodes.usage)

/** Writes a value and returns the output. */
export async function kvPut(client: Client, put: Put, view: View): Promise<string> {
  if (!isUsableKey(put.key)) throw usage(`the key "${put.key}" cannot be used in a URL; choose another name`)
  const json = parse(put)
  const { body, codec } = isStored(put) ? storedWrite(put) : plainWrite(put, json)
  const query = codec === undefined ? '' : `?codec=${encodeURIComponent(codec)}`
  const headers = put.ifMatch === undefined ? {} : { 'if-match': quoted(put.ifMatch) }
  const response = await client
    .request(keyPath(put.key) + query, { method: 'PUT', body, headers })
    .catch((error: unknown) => {
      const message = error instanceof RefusedError && explain(error, put, json)
      throw message ? new CommandError(printable(message), (error as RefusedError).exitCode) : error
    })
  const answer = client.parse<WriteJson>(response)
  if (view.json) return jsonLine(answer)
  const key = printable(put.key)
  if (!answer.changed) return `${key}: no change, still version ${answer.version}\n`
  const etag = response.headers.etag
  const note = answer.staysHere ? '; it is not replicated, because that member has no store traffic' : ''
  return `${key}: version ${answer.version}${etag === undefined ? '' : `, tag ${printable(etag)}`}${note}\n`
}

const isStored = ({ stored, codec }: Put): boolean => stored === true || codec !== undefined

const quoted = (tag: string): string => (tag === '*' || /^(W\/)?".*"$/.test(tag) ? tag : `"${tag}"`)

function parse(put: Put): unknown {
  if (put.text.trim() === '') throw usage('the value is empty: pass JSON after the key, or on standard input')
  try {
    return JSON.parse(put.text)
  } catch (error) {
    const text = put.text.trim()
    let remedy = 'correct it at that place'
    if (/^'?[[{][^"]*$/.test(text)) remedy = 'names and text need double quotes, which the shell must not remove'
    else if (!/^'?[[{]|\n/.test(text)) remedy = `to store it as text, run: ${commandFor(put, JSON.stringify(text))}`
    throw usage(`the value is not JSON: ${(error as Error).message}; ${remedy}`)
  }
}

/** The body of a PUT, and its codec unless that of the key applies. */
interface Write {
  readonly body: string
  readonly codec: string | undefined
}

function storedWrite({ text, codec, ttl }: Put): Write {
  if (ttl !== undefined) throw usage('--ttl is for plain JSON; in the stored form, give each entry a "ttlMs"')
  return { body: text, codec }
}

function plainWrite(put: Put, json: unknown): Write {
  const body = asRegister(put)
  const codec = printedCodec(Object(json))
  if (codec === undefined) return { body, codec: codecIds.register }
  const whole = commandFor({ ...put, ttl: undefined, codec: codecIds.register }, body, '{"value":JSON}')
  throw usage(
    `the value is the stored form of a ${codec}, as hearsay kv get prints it. To store it as a plain object, run: ${whole} ; to write the ${codec}, run: ${commandFor({ ...put, ttl: undefined, codec }, put.text)}`,
  )
}

const asRegister = (put: Put): string => entryOf(put.text.trim(), put)

/** Returns the stored form of a register or a map entry. */
const entryOf = (text: string, put: Put): string => `{${[`"value":${text}`, ...ttlField(put)].join()}}`

function ttlField({ ttl }: Put): string[] {
  if (ttl === undefined) return []
  const ttlMs = parseDuration(ttl) ?? 0
  if (ttlMs < 1) throw usage('--ttl must be a duration of at least 1ms, such as 90s or 2h')
  return [`"ttlMs":${Math.floor(ttlMs)}`]
}

const isObject = (json: unknown): json is Json => Object(json) === json && !Array.isArray(json)

const has = (json: unknown, ...fields: readonly string[]): boolean =>
  isObject(json) && fields.every((field) => field in json)

/** Returns the codec if the JSON is what `hearsay kv get` prints. Storing that as a plain value would nest it. */
function printedCodec(json: Json): string | undefined {
  const each = (field: string, ...stamps: readonly string[]): boolean => {
    const entries = json[field]
    if (!isObject(entries)) return false
    const all = Object.values(entries)
    return all.length === 0 || all.some((entry) => has(entry, ...stamps))
  }
  const fields = Object.keys(json).sort().join()
  if (has(json, 'value', 'timestampMs', 'writer')) return codecIds.register
  if (fields === 'entries' && each('entries', 'timestampMs', 'writer')) return codecIds.lastWriterMap
  if (fields === 'elements' && each('elements', 'additions')) return codecIds.orSet
  if (fields === 'counts,value' && each('counts', 'epochMs')) return codecIds.counter
  if (fields === 'ingesters' && each('ingesters', 'timestamp')) return 'ringDesc'
  if (/^(owners,)?partitions$/.test(fields) && each('partitions', 'stateTimestamp')) return 'partitionRingDesc'
  return undefined
}

/** Rewords a refusal in terms of this command, or returns `undefined` if its message fits. */
function explain({ kind, message, problem }: RefusedError, put: Put, json: unknown): string | undefined {
  if (kind === 'codec-unknown')
    return `${message}; omit --codec for a plain value, or use a codec that hearsay kv lists`
  if (kind === 'codec-required') {
    const codec = printedCodec(Object(json)) ?? 'CODEC'
    return `${put.key} is new, so name its type; run: ${commandFor({ ...put, codec }, put.text)}`
  }
  if (kind === 'value-superseded')
    return message.replace(/send If-Match .*/, () => `run: ${commandFor({ ...put, ifMatch: '*' }, put.text)}`)
  if (kind === 'value-invalid' && isStored(put))
    return `${message}; --stored and --codec take the form that hearsay kv get prints, so omit them for a plain value`
  if (kind !== 'codec-mismatch' || isStored(put)) return undefined
  const codec = String(problem.codec)
  const typed = { ...put, ttl: undefined, stored: true }
  const refusal = `${put.key} holds a ${codec}, which takes the form that hearsay kv get prints`
  const form = storedForm(codec, json, put)
  if (form === undefined) return `${refusal}; with that form, run: ${commandFor(typed, put.text)}`
  return `${refusal}; --if-match='*' replaces the whole value. To add to it, run: ${commandFor(typed, form)}`
}

/** Returns the stored form that adds plain JSON to a map, a set or a counter, if the JSON has the shape for that. */
function storedForm(codec: string, json: unknown, put: Put): string | undefined {
  const named = (field: string, entries: readonly (readonly [string, string])[]): string =>
    `{"${field}":{${entries.map(([name, entry]) => `${JSON.stringify(name)}:${entry}`).join()}}}`
  // The text may differ from its parsed value, as for a large integer.
  if (put.text.replace(/\s/g, '') !== JSON.stringify(json).replace(/\s/g, '')) return undefined
  if (codec === codecIds.counter && typeof json === 'number') return `{${[`"add":${json}`, ...ttlField(put)].join()}}`
  if (codec === codecIds.orSet && Array.isArray(json))
    return named(
      'elements',
      json.map((value, index) => [String(index), entryOf(JSON.stringify(value), put)]),
    )
  if (codec === codecIds.lastWriterMap && isObject(json) && !has(json, 'entries'))
    return named(
      'entries',
      Object.entries(json).map(([name, value]) => [name, entryOf(JSON.stringify(value), put)]),
    )
  return undefined
}

/** Returns the command for a write of `text`. A long value is shown as `placeholder`. */
function commandFor({ key, stored, codec, ttl, ifMatch, daemon }: Put, text: string, placeholder = 'JSON'): string {
  // A line break in JSON text is always white space between tokens.
  const line = text.trim().replace(/\s*\n\s*/g, ' ')
  const options = [...Object.entries({ codec, ttl, 'if-match': ifMatch }), ...daemon]
  const command = stored && codec === undefined ? 'hearsay kv put --stored' : 'hearsay kv put'
  return commandLine(command, options, [key, line.length > MAX_SHOWN_LENGTH ? placeholder : line])
}
