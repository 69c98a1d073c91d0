/** Filters of queries, and the queries by which operators change encryption keys. */
import { bool, bytes, decodeTyped, encodeTyped, list, type Query, record, text } from './messages.ts'
import type { Tags } from './tags.ts'

const NODES = 0
const TAG = 1
const names = list(text)
const tagFilter = record({ tag: ['Tag', text], expression: ['Expr', text] })

/**
 * Returns whether a query's filters match a member's name and tags. Regular expressions come from peers and, unlike in
 * Go, can backtrack catastrophically. An expression therefore never matches if it has groups, or more than one
 * repetition other than a leading or trailing `.*`.
 */
export function matchesQuery(
  { filters }: Pick<Query, 'filters'>,
  self: { readonly name: string; readonly tags: Tags },
): boolean {
  return filters.every((filter) => {
    if (filter[0] === NODES) return decodeTyped(names, filter)?.includes(self.name) ?? false
    const wanted = filter[0] === TAG ? decodeTyped(tagFilter, filter) : undefined
    if (!wanted) return false
    return matches(wanted.expression, Object.hasOwn(self.tags, wanted.tag) ? self.tags[wanted.tag]! : '')
  })
}

function matches(expression: string, value: string): boolean {
  // Strips a leading or trailing `.*`, which does not affect whether the expression matches.
  const core = expression.replace(/^\^?\.\*/, '').replace(/\.\*\$?$/, '')
  if (/[()\\{}]/.test(core) || (core.match(/[*+?]/g)?.length ?? 0) > 1) return false
  try {
    return new RegExp(core).test(value)
  } catch {
    return false
  }
}

/** A keyring operation that an operator starts with `serf keys`. */
export interface KeyRequest {
  readonly action: 'install' | 'use' | 'remove' | 'list'
  /** The key to install, use or remove. Empty for `list`. */
  readonly key: Uint8Array
}

export interface KeyAnswer {
  /** The reason for the failure, or `undefined` on success. */
  readonly problem?: string | undefined
  /** For `list`: the keys, the primary key first. */
  readonly keys?: readonly Uint8Array[]
}

/** Keys listed in one response, which must fit in a packet. */
const MAX_ANSWERED_KEYS = 16

const KEY_REQUEST = 7
const KEY_RESPONSE = 8
const actions = { 'install-key': 'install', 'use-key': 'use', 'remove-key': 'remove', 'list-keys': 'list' } as const
const request = record({ key: ['Key', bytes] })
const response = record({
  isDone: ['Result', bool],
  message: ['Message', text],
  keys: ['Keys', list(text, 'nil')],
  primary: ['PrimaryKey', text],
})

/**
 * Decodes a key request. `name` is the query name without its prefix. Returns `undefined` for any other query, or a
 * malformed one.
 */
export function readKeyRequest(name: string, payload: Uint8Array): KeyRequest | undefined {
  if (!Object.hasOwn(actions, name) || payload[0] !== KEY_REQUEST) return undefined
  const key = decodeTyped(request, payload)?.key.slice()
  return key && { action: actions[name as keyof typeof actions], key }
}

export function encodeKeyAnswer({ problem = '', keys = [] }: KeyAnswer): Uint8Array {
  const shown = keys.slice(0, MAX_ANSWERED_KEYS).map((key) => key.toBase64())
  const missing = keys.length > shown.length
  const message = missing
    ? `truncated key list response, showing first ${shown.length} of ${keys.length} keys`
    : problem
  return encodeTyped(KEY_RESPONSE, response, { isDone: problem === '', message, keys: shown, primary: shown[0] ?? '' })
}
