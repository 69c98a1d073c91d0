/** Bytes as text: sequences are plain JSON. */

/** Hex to bytes. */
export const bytesOf = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'))

/** Converts bytes to hex. Go's nil becomes an empty string. */
export const hexOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString('hex')
