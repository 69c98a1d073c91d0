/** The URL from which a request's key is taken. */
import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'

const ABSOLUTE = /^https?:\/\/([\w.:[\]-]+)(?=[/?]|$)/i
/** Routers disagree on these: some resolve a dot segment or take a backslash for a slash, and others keep both. */
const AMBIGUOUS = /\\|\/(?:\.|%2e){1,2}(?:\/|$)/i
/** An escape, or a character that `encodeURIComponent` escapes. */
const SPELLING = /%[\da-f]{2}|[^\w.!~*'()/-]/gi

function respell(text: string): string {
  if (text.length === 1) return encodeURIComponent(text)
  const byte = Number.parseInt(text.slice(1), 16)
  return byte < 0x80 ? encodeURIComponent(String.fromCharCode(byte)) : text.toUpperCase()
}

/**
 * Returns the URL with each segment of its path as `encodeURIComponent` spells it. Returns `undefined` if the
 * application might read another path from the target.
 */
export function urlOf(request: IncomingMessage): URL | undefined {
  let target = request.url!
  let { host } = request.headers
  if (request.method === 'CONNECT' || target === '*') target = '/'
  else if (!target.startsWith('/')) {
    const match = ABSOLUTE.exec(target)
    if (!match) return undefined
    host = match[1]
    target = target.slice(match[0].length)
  }
  const queryAt = target.indexOf('?')
  const path = queryAt < 0 ? target : target.slice(0, queryAt)
  if (AMBIGUOUS.test(path) || target.includes('#')) return undefined
  const scheme = (request.socket as TLSSocket).encrypted ? 'https' : 'http'
  const rest = path.replace(SPELLING, respell) + target.slice(path.length)
  // A `Host` with any other character could change the path.
  const url = host && /^[\w.:[\]-]+$/.test(host) ? URL.parse(`${scheme}://${host}${rest}`) : null
  return url ?? new URL(`${scheme}://invalid${rest}`)
}
