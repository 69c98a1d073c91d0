/**
 * The handshake payload (hello) of an application's stream: a version, a status, a flag for encryption, a ticket and a
 * secret. The cluster's key encrypts the handshake, so only its two ends know the keys that the secrets yield.
 */
import { hkdfSync } from 'node:crypto'
import { concatBytes } from '@hearsay/encoding/internal'
import { randomBytes } from '../system.ts'

const VERSION = 1
const STATUSES = ['open', 'leaving', 'full'] as const
const TICKET_START = 3
const SECRET_START = TICKET_START + 8
const HELLO_BYTES = SECRET_START + 32
const KEY_BYTES = 32

/** Whether the accepting member takes the connection. */
export type StreamStatus = (typeof STATUSES)[number]

/** The keys of a stream's two directions, as one end uses them. */
export interface StreamKeys {
  readonly sending: Uint8Array
  readonly receiving: Uint8Array
}

export const newStreamHello = (isEncrypted: boolean, status: StreamStatus = 'open'): Uint8Array =>
  concatBytes([
    Uint8Array.of(VERSION, STATUSES.indexOf(status), isEncrypted ? 1 : 0),
    randomBytes(HELLO_BYTES - TICKET_START),
  ])

export const isStreamHello = (hello: Uint8Array): boolean => hello[0] === VERSION && hello.length >= HELLO_BYTES

export const statusOf = (hello: Uint8Array): StreamStatus => STATUSES[hello[1]!] ?? 'full'

/** Returns the name under which the opener claims the connection, from the hello of the accepting member. */
export const ticketOf = (hello: Uint8Array): string => hello.subarray(TICKET_START, SECRET_START).toHex()

/** Returns `undefined` if neither member encrypts what it sends. One secret hello is enough for secret keys. */
export function streamKeys(ownHello: Uint8Array, hello: Uint8Array, isOpener: boolean): StreamKeys | undefined {
  if (ownHello[2] === 0 && hello[2] === 0) return undefined
  const secrets = concatBytes(isOpener ? [ownHello, hello] : [hello, ownHello])
  const keys = hkdfSync('sha256', secrets, '', 'hearsay stream', 2 * KEY_BYTES)
  const [ofOpener, ofAcceptor] = [new Uint8Array(keys, 0, KEY_BYTES), new Uint8Array(keys, KEY_BYTES)]
  return isOpener ? { sending: ofOpener, receiving: ofAcceptor } : { sending: ofAcceptor, receiving: ofOpener }
}
