/** One of the two peers under test, as the probe sees it. */
import { createHash } from 'node:crypto'

/** An event that a peer delivers to its application. Payloads are formatted by {@link payloadText}. */
export type Told =
  | { readonly kind: 'message'; readonly payload: string }
  | { readonly kind: 'remote-state'; readonly payload: string; readonly join: boolean }
  | { readonly kind: 'join' | 'leave' | 'update' | 'conflict'; readonly name: string }

/** A running peer. */
export interface Target {
  readonly side: 'go' | 'ours'
  readonly host: string
  readonly port: number
  /** Registers a listener for all further application events. */
  onTold(listener: (told: Told) => void): void
  /** Joins an address by push/pull, and resolves to whether that succeeded. */
  join(address: string): Promise<boolean>
  /** Whether the peer has exited. */
  readonly isGone: boolean
  close(): Promise<void>
}

/** Maximum size of a payload that is reported in full. */
const MAX_SHOWN_BYTES = 64 << 10

/** Formats a payload as hex, or as size and digest if it is long. */
export const payloadText = (bytes: Uint8Array): string =>
  bytes.length <= MAX_SHOWN_BYTES
    ? `"${Buffer.from(bytes).toString('hex')}"`
    : digestText(bytes.length, createHash('sha256').update(bytes).digest('hex'))

/** Formats the size and digest of a long payload, as {@link payloadText} does. */
export const digestText = (sizeBytes: number, sha256: string): string => `${sizeBytes} bytes (${sha256.slice(0, 8)})`
