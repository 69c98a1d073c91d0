/** Address comparison helpers. */

/** Converts an IPv4-mapped address to 4 bytes. Returns other addresses unchanged. */
export const canonical = (address: Uint8Array): Uint8Array =>
  address.length === 16 &&
  address.subarray(0, 10).every((byte) => byte === 0) &&
  address[10] === 255 &&
  address[11] === 255
    ? address.subarray(12)
    : address

/** Whether two addresses are byte-for-byte equal. */
export const sameBytes = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  Buffer.compare(a ?? new Uint8Array(0), b ?? new Uint8Array(0)) === 0

/** Whether two addresses are equal, treating the 4-byte and IPv4-mapped forms as the same. */
export const sameIp = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  sameBytes(a && canonical(a), b && canonical(b))
