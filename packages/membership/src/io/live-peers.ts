/** Finds the live peer that advertises an address. There is none until the member has a table. */
import { isLive, isLivePeer, NO_PEER, type PeerTable } from '../types/members.ts'

export function livePeerAt(table: PeerTable | undefined, address: string): string | undefined {
  if (!table) return undefined
  const peer = table.findEndpoint(address)
  return peer !== NO_PEER && isLivePeer(table, peer) ? table.name(peer) : undefined
}

/** Like {@link livePeerAt}, unless live members share the address: only the transport reaches its holder. */
export function solePeerAt(table: PeerTable | undefined, address: string): string | undefined {
  const name = livePeerAt(table, address)
  if (!table || name === undefined) return undefined
  const other = table.findEndpoint(address, table.find(name))
  return other !== NO_PEER && isLive(table, other) ? undefined : name
}
