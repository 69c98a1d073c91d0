/** How a member lists its Socket.IO servers: an array of their numbers, followed by an object with details. */
import type { Encoding } from './payload.ts'

/** Maximum number of Socket.IO servers on one member. Additional servers are ignored. @limit */
export const MAX_SERVERS_OF_MEMBER = 64

/** A server of this member. */
export interface LocalServer {
  /** The server's number, which is unique among the member's open servers and is part of its handler name. */
  readonly number: number
  /** The server's ID, which is unique in the cluster, even across restarts. */
  readonly id: string
  readonly format: Encoding
  /** Whether the server has `connectionStateRecovery` enabled. */
  readonly recovers: boolean
}

/** A server of any member. */
export interface Peer extends LocalServer {
  readonly member: string
}

export interface Listing {
  /** Identifies the member's process. It is `undefined` in an invalid listing. */
  readonly epoch: string | undefined
  readonly revision: number
  readonly servers: readonly Peer[]
}

type Details = { epoch: string; revision: number; servers: [id: string, format: Encoding, recovers: boolean][] }

export const publishedForm = (
  epoch: string,
  revision: number,
  servers: readonly LocalServer[],
): (number | Details)[] => [
  ...servers.map(({ number }) => number),
  { epoch, revision, servers: servers.map(({ id, format, recovers }) => [id, format, recovers]) },
]

/** Parses a published listing. Never throws: an invalid value yields no servers. */
export function parseListing(member: string, value: unknown): Listing {
  const items: readonly unknown[] = Array.isArray(value) ? value : []
  const { epoch, revision, servers: details } = Object(items.at(-1)) as Partial<Details>
  const servers = items.slice(0, MAX_SERVERS_OF_MEMBER).flatMap((number, index): Peer[] => {
    if (typeof number !== 'number' || !Number.isSafeInteger(number)) return []
    const detail = details?.[index]
    if (!Array.isArray(detail)) return []
    const [id, format, recovers] = detail
    return [{ member, number, id: String(id), format: format === 'tagged' ? 'tagged' : 'json', recovers: !!recovers }]
  })
  return { epoch: typeof epoch === 'string' ? epoch : undefined, revision: Number(revision) || 0, servers }
}
