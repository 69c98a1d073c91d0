/**
 * Parses the key of a ring lookup: a string, a token, or a tenant's labels, hashed as the distributors of Loki and
 * Mimir do.
 */
import { ProblemError } from '../http/requests.ts'
import { unassigned, unicodeVersion, unprintable } from './generated/go-unicode.ts'

/** Maximum length of a label set, in characters. @limit */
const MAX_LABELS_LENGTH = 16_384

type Label = readonly [name: string, value: string]

const invalid = (detail: string): ProblemError => new ProblemError('query-invalid', detail)

interface LookupKey {
  /** The string to hash, or a ring token. */
  readonly key: string | number
  /** What the token assumes about the servers. */
  readonly assumed?: readonly string[]
}

/** Throws a {@link ProblemError} unless the query specifies exactly one key. */
export function lookupKey(query: URLSearchParams): LookupKey {
  const [key, token, labels] = [query.get('key'), query.get('token'), query.get('labels')]
  if ([key, token, labels].filter((each) => each !== null).length !== 1)
    throw invalid('specify exactly one of key, token and labels, for example ?key=job-42')
  if (labels !== null) return labelsToken(query.get('hash'), query.get('tenant'), labels)
  if (query.has('tenant') || query.has('hash')) throw invalid('tenant and hash have no effect without labels')
  if (key !== null) return { key }
  if (!/^\d{1,10}$/.test(token ?? '') || Number(token) >= 2 ** 32)
    throw invalid('token must be a whole number from 0 to 4294967295')
  return { key: Number(token) }
}

function labelsToken(hash: string | null, tenant: string | null, text: string): LookupKey {
  if (hash !== 'loki' && hash !== 'mimir') throw invalid('labels need hash=loki or hash=mimir')
  if (!tenant)
    throw invalid('labels need a tenant; without multi-tenancy it is "fake" in Loki and "anonymous" in Mimir')
  // Both programs sort the labels and drop those with an empty value before they hash.
  const labels = parseLabels(text)
    .filter(([, value]) => value !== '')
    .sort(([left], [right]) => Buffer.compare(Buffer.from(left), Buffer.from(right)))
  if (labels.length === 0) throw invalid('labels must have at least one label with a value')
  if (hash === 'mimir') return { key: fnv1(tenant + labels.flat().join('')) }
  const key = lokiToken(tenant, labels, ESCAPED)
  const laterKey = lokiToken(tenant, labels, ALWAYS_ESCAPED)
  if (key === laterKey) return { key }
  const assumption = `Loki's Go version has Unicode ${unicodeVersion}, which lacks characters of these labels; with a later one that has them all, the token is ${laterKey}`
  return { key, assumed: [assumption] }
}

/** The characters that every Go version escapes. Node's `\p{…}` classes would follow its own Unicode version. */
const ALWAYS_ESCAPED = new RegExp(`["\\\\]|${unprintable.source}`, 'gu')
const ESCAPED = new RegExp(`${ALWAYS_ESCAPED.source}|${unassigned.source}`, 'gu')

function lokiToken(tenant: string, labels: readonly Label[], escaped: RegExp): number {
  // Loki hashes the form that Go's `strconv.Quote` returns.
  const quote = (text: string): string => `"${text.replace(escaped, goEscape)}"`
  const pairs = labels.map(([name, value]) => `${/^[A-Za-z_]\w*$/.test(name) ? name : quote(name)}=${quote(value)}`)
  return fnv1(`${tenant}{${pairs.join(', ')}}`)
}

/** Returns the 32-bit FNV-1 hash of the text's UTF-8 bytes. Unlike FNV-1a, it multiplies before it XORs each byte. */
const fnv1 = (text: string): number =>
  Buffer.from(text).reduce((hash, byte) => Math.imul(hash, 0x01000193) ^ byte, 0x811c9dc5) >>> 0

const STRING = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`/.source

/** Reads Prometheus' notation: `{name="value", …}`, optionally after a metric name. */
function parseLabels(text: string): Label[] {
  if (text.length > MAX_LABELS_LENGTH)
    throw invalid(`labels are too long: the limit is ${MAX_LABELS_LENGTH} characters`)
  const malformed = invalid(
    'labels must look like {app="web", env="prod"} or up{job="web"}, with = as the only operator',
  )
  const whole = /^([A-Za-z_:][\w:]*)?\s*(?:\{(.*)\})?$/s.exec(text.trim())
  if (!whole) throw malformed
  const labels: Label[] = whole[1] === undefined ? [] : [['__name__', whole[1]]]
  const list = whole[2]?.trim() ?? ''
  const item = new RegExp(`([A-Za-z_]\\w*|${STRING})\\s*(?:=\\s*(${STRING})\\s*)?(?:,\\s*|$)`, 'y')
  while (item.lastIndex < list.length) {
    const [, name, value] = item.exec(list) ?? []
    if (name === undefined) throw malformed
    const isQuoted = /^\W/.test(name)
    // A quoted string without a value is a metric name with characters that are not allowed unquoted.
    if (value === undefined && !isQuoted) throw malformed
    labels.push(value === undefined ? ['__name__', unquote(name)] : [isQuoted ? unquote(name) : name, unquote(value)])
  }
  if (new Set(labels.map(([name]) => name)).size < labels.length) throw invalid('labels must not repeat a name')
  return labels
}

/** Go's escapes of one letter, with the characters that they stand for. */
const escapes: ReadonlyMap<string, string> = new Map(
  Object.entries({ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v', '\\': '\\', '"': '"' }),
)

function unquote(literal: string): string {
  const body = literal.slice(1, -1)
  if (literal.startsWith('`')) return body
  return body.replace(
    /\\(x[0-7][\da-fA-F]|u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}|.)/g,
    (_, code: string) => {
      if (code.length > 1) return String.fromCodePoint(Number.parseInt(code.slice(1), 16))
      const character = code === "'" ? code : escapes.get(code)
      if (character === undefined)
        throw invalid(`labels have the unsupported escape \\${code}: write the character itself`)
      return character
    },
  )
}

const escapeLetters: ReadonlyMap<string, string> = new Map(
  Array.from(escapes, ([letter, meaning]) => [meaning, letter]),
)

function goEscape(character: string): string {
  const letter = escapeLetters.get(character)
  if (letter !== undefined) return `\\${letter}`
  const code = character.codePointAt(0)!
  const [prefix, digits] = code < 0x80 ? ['x', 2] : code < 0x10000 ? ['u', 4] : ['U', 8]
  return `\\${prefix}${code.toString(16).padStart(digits, '0')}`
}
