/** Tells from the member list at an address which cluster is there. */
import { runsHearsay, stableName, startedAtMs } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import { type Context, endpointOf } from '../status/context.ts'
import { isLivePeer, NO_PEER, StateNumber } from '../types/members.ts'

/** Allowance for the time between a seed's failure and its being declared dead. */
const UNNOTICED_MS = 60_000

/** Returns the hearsay members that a state lists as alive at an address. */
export function hearsayNamesAt(context: Context, { nodes }: PushPull, address: string): string[] {
  return Array.from(nodes)
    .filter(({ state, incarnation }) => state === StateNumber.alive && runsHearsay(incarnation))
    .filter((entry) => endpointOf(context, entry) === address)
    .map(({ name }) => name)
}

/** Returns whether a state lists another member as alive that is not known to have left since. */
export function hasStayingMember({ table }: Context, { nodes }: PushPull): boolean {
  return Array.from(nodes).some((entry) => {
    const peer = table.find(entry.name)
    if (entry.state !== StateNumber.alive || peer === table.selfIndex) return false
    return peer === NO_PEER || table.status(peer) !== 'left' || table.incarnation(peer) !== entry.incarnation
  })
}

/** Returns whether a state lists this member as alive, and otherwise only members that it knows to be live. */
export function isOwnCluster(context: Context, state: PushPull): boolean {
  const { table } = context
  let isListed = false
  for (const entry of state.nodes) {
    if (entry.state !== StateNumber.alive) continue
    const peer = table.find(entry.name)
    if (peer === NO_PEER || endpointOf(context, entry) !== table.endpoint(peer)) return false
    if (peer === table.selfIndex) isListed = true
    else if (!isLivePeer(table, peer)) return false
  }
  return isListed && table.liveCount > 1
}

/**
 * Returns whether the state at a former member's address belongs to another cluster: it shares no member with this
 * one and has members besides the sender. Members that started after the seed went missing are ignored, since they
 * may have joined the restarted seed.
 */
export function isOtherCluster(
  context: Context,
  state: PushPull,
  address: string,
  missingSinceMs: number,
  formerName: string,
): boolean {
  const { table, wallOffsetMs, isDskitTransport } = context
  // dskit gives each process of a server another random suffix.
  const idOf = (name: string): string => (isDskitTransport ? stableName(name) : name)
  let hasOthers = false
  for (const entry of state.nodes) {
    const isSender = endpointOf(context, entry) === address
    if (isSender && idOf(entry.name) === idOf(formerName)) return false
    const peer = table.find(entry.name)
    if (peer !== NO_PEER && endpointOf(context, entry) === table.endpoint(peer)) return false
    if (isSender || entry.state !== StateNumber.alive) continue
    const startedAt = startedAtMs(entry.incarnation)
    hasOthers ||= startedAt === undefined || startedAt < missingSinceMs + wallOffsetMs() - UNNOTICED_MS
  }
  return hasOthers
}
