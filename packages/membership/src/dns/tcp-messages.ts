/** Address queries and their responses over TCP (RFC 1035), which `node:dns` uses only after a truncated response. */

import { dnsError } from './search.ts'

export type AddressType = 'A' | 'AAAA'

const TYPE_CODES = { A: 1, AAAA: 28 }
const HEADER_BYTES = 12
const LONGEST_LABEL = 63
const NXDOMAIN = 3

/** Returns a recursive query with its length prefix. Its ID is 0, because it has a connection to itself. */
export function encodeQuery(name: string, type: AddressType): Buffer {
  const labels = name
    .replace(/\.$/, '')
    .split('.')
    .map((label) => Buffer.from(label))
  if (labels.some(({ length }) => length === 0 || length > LONGEST_LABEL)) throw dnsError('EBADNAME')
  const header = [0, 0, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
  const query = [...header, ...labels.flatMap((label) => [label.length, ...label]), 0, 0, TYPE_CODES[type], 0, 1]
  return Buffer.from([query.length >> 8, query.length, ...query])
}

/** Returns the addresses in a response, or `undefined` if it is incomplete. Throws if it is an error or malformed. */
export function decodeAddresses(input: Buffer): string[] | undefined {
  if (input.length < 2 || input.length < 2 + input.readUInt16BE(0)) return undefined
  const message = input.subarray(2)
  const status = message.readUInt8(3) & 15
  if (status !== 0) throw dnsError(status === NXDOMAIN ? 'ENOTFOUND' : 'ESERVFAIL')
  const addresses: string[] = []
  let at = endOfName(message, HEADER_BYTES) + 4
  for (let left = message.readUInt16BE(6); left > 0; left--) {
    const start = endOfName(message, at)
    const type = message.readUInt16BE(start)
    at = start + 10 + message.readUInt16BE(start + 8)
    const data = message.subarray(start + 10, at)
    if (type === TYPE_CODES.A && data.length === 4) addresses.push(data.join('.'))
    if (type === TYPE_CODES.AAAA && data.length === 16) addresses.push(data.toString('hex').match(/.{4}/g)!.join(':'))
  }
  return addresses
}

/** A name ends with an empty label or a two-byte pointer. */
function endOfName(message: Buffer, start: number): number {
  for (let at = start; ; at += 1 + message[at]!) {
    if (message.readUInt8(at) === 0) return at + 1
    if (message[at]! > LONGEST_LABEL) return at + 2
  }
}
