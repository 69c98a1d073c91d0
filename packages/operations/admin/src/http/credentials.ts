/** The API token, and what stands in for it in a browser: sign-in codes and session cookies. */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { AdminSystem } from '../system.ts'

/** How long an unused sign-in link is valid. */
const SIGN_IN_LINK_MS = 10 * 60 * 1000
/** How long a browser stays signed in. */
const BROWSER_SESSION_MS = 12 * 60 * 60 * 1000

/** A signed-in browser. */
interface Session {
  /** The origin of the form with which it signed in, or `undefined` if it followed a link. */
  readonly origin: string | undefined
}

/** Verifies the token. Sessions are signed rather than stored, so members with the same token share them. */
export class Credentials {
  readonly #token: string
  readonly #clock: Pick<AdminSystem, 'wallNowMs'>
  /** Depends on the token, because a browser shares its cookies among all ports of a host. */
  readonly #cookieName: string
  #code: { readonly text: string; readonly expiresAtMs: number } | undefined

  constructor(token: string, clock: Pick<AdminSystem, 'wallNowMs'>) {
    this.#token = token
    this.#clock = clock
    this.#cookieName = `hearsay-${this.#sign('cookie name').slice(0, 8)}`
  }

  isToken(text: string): boolean {
    return isSame(text, this.#token)
  }

  /** Returns a code that signs one browser in. It replaces the previous code. */
  newCode(): string {
    this.#code = { text: randomBytes(16).toString('hex'), expiresAtMs: this.#clock.wallNowMs() + SIGN_IN_LINK_MS }
    return this.#code.text
  }

  /** Returns whether a code is valid, and invalidates it. */
  redeem(text: string): boolean {
    const code = this.#code
    if (code === undefined || !isSame(text, code.text)) return false
    this.#code = undefined
    return this.#clock.wallNowMs() < code.expiresAtMs
  }

  /**
   * Returns the `Set-Cookie` value for a browser that has signed in. Without `Path`, the cookie applies to the path at
   * which the handler is mounted, which only the browser knows.
   */
  sessionCookie({ headers, url }: Request): string {
    const origin = headers.get('origin')?.match(/^https?:.*/)?.[0] ?? ''
    const claims = `${Math.floor(this.#clock.wallNowMs()) + BROWSER_SESSION_MS}.${Buffer.from(origin).toString('base64url')}`
    const isSecure = (origin || headers.get('x-forwarded-proto') || url).startsWith('https')
    const attributes = `Max-Age=${BROWSER_SESSION_MS / 1000}; HttpOnly; SameSite=Lax${isSecure ? '; Secure' : ''}`
    return `${this.#cookieName}=${claims}.${this.#sign(claims)}; ${attributes}`
  }

  /** Returns the session of a request, or `undefined` if it has no valid cookie. */
  sessionOf({ headers }: Request): Session | undefined {
    for (const cookie of headers.get('cookie')?.split(';') ?? []) {
      const [name, expiresAtMs, origin = '', signature = ''] = cookie.trim().split(/[=.]/)
      if (name !== this.#cookieName || !isSame(signature, this.#sign(`${expiresAtMs}.${origin}`))) continue
      if (this.#clock.wallNowMs() < Number(expiresAtMs))
        return { origin: Buffer.from(origin, 'base64url').toString() || undefined }
    }
    return undefined
  }

  #sign(text: string): string {
    return createHmac('sha256', this.#token).update(text).digest().toString('base64url', 0, 16)
  }
}

/** Compares in constant time. Digests have equal lengths, which `timingSafeEqual` requires. */
const isSame = (one: string, other: string): boolean => timingSafeEqual(digest(one), digest(other))

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
