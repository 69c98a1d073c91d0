/** Compares a list from DNS, such as that of a headless Service, with the members. */
import type { Member } from '../types/members.ts'
import type { SeedStatus } from '../types/parts.ts'
import { parseSeed, type ResolvedSeed } from './resolve-seed.ts'

export interface ResolvedList {
  readonly seed: string
  readonly addresses: readonly string[]
  /** The local member's address, if the list has it. */
  readonly own: string | undefined
  /** The addresses that have not joined the local member's cluster. */
  readonly unjoined: readonly string[]
}

export function isList(text: string): boolean {
  const seed = parseSeed(text, 0)
  return 'kind' in seed && seed.kind !== 'plain'
}

const isIpv6 = (address: string): boolean => address.startsWith('[')

export function examineList(
  { text: seed, addresses: all }: ResolvedSeed,
  local: { readonly address: string; members(): readonly Member[] },
  statuses: readonly SeedStatus[],
): ResolvedList {
  // With both families, each member is listed twice, but advertises one address.
  const ofFamily = all.filter((address) => isIpv6(address) === isIpv6(local.address))
  const addresses = ofFamily.length > 0 ? ofFamily : all
  // A member that has left has said so, and DNS lists it for a while longer.
  const members = local.members().filter(({ status }) => status !== 'dead')
  const known = new Set(members.map(({ address }) => address))
  // The one address of a load balancer is never a member's.
  const isReached = addresses.length === 1 && statuses.some((each) => each.seed === seed && each.outcome === 'joined')
  const unjoined = isReached ? [] : addresses.filter((address) => !known.has(address))
  return { seed, addresses, own: addresses.find((address) => address === local.address), unjoined }
}
