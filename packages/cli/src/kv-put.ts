/** `hearsay kv put`: writes a plain value, or a value in the JSON form of its codec. */
import type { KeyJson, WriteJson } from '@hearsay/admin/internal'
import { lastWriterMap, orSet, register } from '@hearsay/kv'
import { type Client, isUsableKey, keyPath, RefusedError } from './client.ts'
import { commandLine, type Options } from './doctor/shell.ts'
import { CommandError, exitCodes } from './errors.ts'
import { jsonLine, printable, type View } from './output.ts'

/** Options of `hearsay kv put`. */
export interface PutOptions {
  readonly codec?: string | undefined
  /** If set, the value is replaced instead of merged, and only if its version has this ETag. */
  readonly ifMatch?: string | undefined
}

/** The arguments of `hearsay kv put`. */
export interface Put extends PutOptions {
  readonly key: string
  /** The value as JSON text. It is sent as text, because parsing would round large integers. */
  readonly text: string
  /** The options that the user gave, as names and values. A suggested command repeats them. */
  readonly given: Options
}

/** Maximum length of a value that a suggested command repeats. */
const MAX_SHOWN_LENGTH = 200

/** The top-level fields of each other codec's JSON form, sorted. They all hold objects. */
const codecsByFields: ReadonlyMap<string, string> = new Map([
  ['ingesters', 'ringDesc'],
  ['owners,partitions', 'partitionRingDesc'],
  ['partitions', 'partitionRingDesc'],
  ['entries', lastWriterMap.codecId],
  ['elements', orSet.codecId],
])

/**
 * Writes a value and returns the output. The JSON form of the key's codec is tried first, so JSON is a plain value only
 * if it has no other meaning.
 */
export async function kvPut(client: Client, put: Put, view: View): Promise<string> {
  if (!isUsableKey(put.key))
    throw new CommandError(`the key "${put.key}" cannot be used in a URL; choose another name`, exitCodes.usage)
  const json = parse(put)
  const { answer, etag, sent } = await send(client, put).catch(async (error: unknown) => {
    if (!(error instanceof RefusedError && error.status === 400)) throw error
    return send(client, await asRegister(client, put, json, error))
  })
  const isEmpty = typeof json === 'object' && json !== null && Object.keys(json).length === 0
  if (isEmpty && sent.text === put.text && answer.codec === register.codecId)
    view.warn(`${put.text.trim()} is read as a key without a value; to store it, run: ${plainCommand(put)}`)
  else {
    const reading = answer.codec === register.codecId ? readingOf(put, sent, Object(json)) : undefined
    for (const warning of [...(answer.warnings ?? []), ...(reading ? [printable(reading)] : [])]) view.warn(warning)
  }
  if (view.json) return jsonLine(answer)
  const key = printable(put.key)
  if (!answer.changed) return `${key}: no change, still version ${answer.version}\n`
  const note = answer.staysHere ? '; it is not replicated, because the other members do not know its codec' : ''
  return `${key}: version ${answer.version}${etag === null ? '' : `, tag ${printable(etag)}`}${note}\n`
}

/** Says how the JSON for a register was read, if it could be both a plain value and the register's JSON form. */
function readingOf(put: Put, sent: Put, object: Readonly<Record<string, unknown>>): string | undefined {
  const isPlain = sent.text !== put.text
  if (!isPlain && put.codec !== undefined) return undefined
  if (object.deleted === true)
    return isPlain
      ? `the whole object is stored, with its "deleted" field; to remove the value, run: ${commandFor(put, '{"deleted":true}')}`
      : `the object is read as the removal of the value${orPlain(put)}`
  const isPrintedByGet = 'timestampMs' in object && 'writer' in object
  // Scripts write to an existing register in this way.
  const isUsual = sent === put && Object.keys(object).every((name) => name === 'value' || name === 'ttlMs')
  if (isPlain || isPrintedByGet || isUsual) return undefined
  return `the object is read in the format of hearsay kv get, so only its "value" is the value${orPlain(put)}`
}

function parse(put: Put): unknown {
  const usage = (message: string) => new CommandError(printable(message), exitCodes.usage)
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

async function send(client: Client, put: Put) {
  const { key, text, codec, ifMatch } = put
  const query = codec === undefined ? '' : `?codec=${encodeURIComponent(codec)}`
  const headers = ifMatch === undefined ? {} : { 'if-match': quoted(ifMatch) }
  const response = await client.request(keyPath(key) + query, { method: 'PUT', body: text, headers })
  return { answer: await client.body<WriteJson>(response), etag: response.headers.get('etag'), sent: put }
}

const quoted = (tag: string) => (tag === '*' || /^(W\/)?".*"$/.test(tag) ? tag : `"${tag}"`)

/** Returns a refused write as the write of a register. Rejects, with a remedy, if it cannot be one or is ambiguous. */
async function asRegister(client: Client, put: Put, json: unknown, refusal: RefusedError): Promise<Put> {
  const failure = (message: string) => new CommandError(printable(message), refusal.exitCode)
  if (refusal.kind === 'codec-unknown')
    throw failure(`${refusal.message}; omit --codec for a plain value, or use a codec that hearsay kv lists`)
  if (refusal.kind !== 'codec-required' && refusal.kind !== 'value-invalid') throw refusal
  const { keys } = await client.json<{ keys: readonly KeyJson[] }>('/api/v1/kv')
  const stored = keys.find(({ key }) => key === put.key)
  const codec = put.codec ?? stored?.codec
  if (stored?.readable === false)
    throw failure(`${put.key} holds a value with codec ${stored.codec}, which the daemon cannot read or write`)
  if (codec !== undefined && codec !== register.codecId)
    throw failure(`${refusal.message}; a ${codec} is written in the format that hearsay kv get prints`)

  const object: Readonly<Record<string, unknown>> = Object(json)
  const fields = Object.keys(object).sort()
  const other = codec === undefined && fields.every(isObjectIn(object)) ? codecsByFields.get(fields.join()) : undefined
  if (other !== undefined) {
    const typed = commandFor({ ...put, given: [...put.given, ['codec', other]] }, put.text)
    throw failure(`${put.key} is new, and the value looks like a ${other}. To store one, run: ${typed} ${orPlain(put)}`)
  }
  const isStoredForm = fields.length > 0 && fields.every((name) => storedFields.has(name))
  if (!('value' in object)) {
    if (!isStoredForm) return { ...put, codec: register.codecId, text: wrapped(put.text) }
    throw failure(`the object has only fields of the format of hearsay kv get, but has no "value"${orPlain(put)}`)
  }
  if (codec === undefined && isStoredForm) return { ...put, codec: register.codecId }
  const problem = codec === undefined ? 'it has other fields too' : refusal.message
  throw failure(`an object with "value" is read in the format of hearsay kv get, but ${problem}${orPlain(put)}`)
}

/** The fields of a register's JSON form. */
const storedFields = new Set(['value', 'encoded', 'deleted', 'timestampMs', 'writer', 'expiresAtMs', 'ttlMs'])

const isObjectIn = (object: Readonly<Record<string, unknown>>) => (name: string) =>
  Object(object[name]) === object[name] && !Array.isArray(object[name])

const wrapped = (text: string): string => `{"value":${text.trim()}}`

/** Returns the command that stores the JSON as it is. It names the codec, so that it has only one reading. */
function plainCommand(put: Put): string {
  const given = put.codec === undefined ? [...put.given, ['codec', register.codecId] as const] : put.given
  return commandFor({ ...put, given }, wrapped(put.text), wrapped('JSON'))
}

const orPlain = (put: Put): string => `; to store the whole object as a plain value, run: ${plainCommand(put)}`

/** Returns the same command with another value. A long value is shown as `placeholder`. */
function commandFor({ key, given }: Put, text: string, placeholder = 'JSON'): string {
  // A line break in JSON text is always white space between tokens.
  const line = text.trim().replace(/\s*\n\s*/g, ' ')
  return commandLine('hearsay kv put', given, [key, line.length > MAX_SHOWN_LENGTH ? placeholder : line])
}
