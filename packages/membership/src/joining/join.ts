/** Joins a cluster through push/pulls with given addresses. */

import type { PushPull } from '@hearsay/wire'
import type { Context } from '../status/context.ts'
import type { PreviousAddress } from '../status/takeover/previous-address.ts'
import type { ExchangeEnd, PushPulls } from '../sync/push-pull.ts'
import type { RequestId, SeedOutcome } from '../types/inputs-effects.ts'
import { indices, NO_PEER, type PeerIndex } from '../types/members.ts'
import { JOIN_CONCURRENCY } from '../types/tuning.ts'
import { isOfSameWave } from './same-wave.ts'

/**
 * Contacts each address once, a few at a time, and settles the request when all are done. `approve` decides
 * whether an address is contacted.
 */
export function join(
  context: Context,
  pushPulls: PushPulls,
  previousAddress: PreviousAddress,
  request: RequestId,
  addresses: readonly string[],
  approve: (address: string, proceed: () => void, decline: (reason: string) => void) => void,
): void {
  previousAddress.joins()
  const { table, out } = context
  const distinct = [...new Set(addresses)]
  const outcomes = new Map<string, SeedOutcome>()
  const settle = (): void => {
    const seeds = distinct.map((address) => outcomes.get(address)!)
    out.push({ kind: 'settle', request, outcome: { type: 'join', seeds } })
  }
  if (distinct.length === 0) return settle()
  const finish = (outcome: SeedOutcome): void => {
    outcomes.set(outcome.address, outcome)
    if (outcomes.size === distinct.length) settle()
  }
  const waiting: string[] = []
  for (const address of distinct)
    if (!context.isOwnEndpoint(address)) waiting.push(address)
    else finish({ address, ok: false, reason: `${address} is this member itself`, isSelf: true })
  const next = (): void => {
    const address = waiting.shift()
    if (address === undefined) return
    if (table.status(table.selfIndex) === 'left') {
      finish({ address, ok: false, reason: `${address} was not contacted: this member has left` })
      return next()
    }
    const done = (outcome: SeedOutcome): void => {
      next()
      finish(outcome)
    }
    const proceed = (): void => contact(context, pushPulls, previousAddress, address, done)
    approve(address, proceed, (reason) => done({ address, ok: false, reason }))
  }
  for (let started = 0; started < JOIN_CONCURRENCY; started++) next()
}

export function outcomeOf(address: string, end: ExchangeEnd, reachedSelf: boolean): SeedOutcome {
  if (end.ok) return { address, ok: true, confirmed: end.sawUs }
  const { reason, isRejected } = end
  return { address, ok: false, reason, ...(reachedSelf && { reachedSelf }), ...(isRejected && { isRejected }) }
}

/**
 * Maximum number of connections in one join through an address that lead back to the local member. A load balancer that
 * picks one of two members at random does that so many times in a row in one of a million joins.
 */
const MAX_SELF_CONNECTIONS = 20

/**
 * Joins through one address, in up to two push/pulls. The peer sends its state before merging the local one, so only a
 * second exchange can confirm that it accepted this member. That exchange is also a join, so that the peer's
 * application can veto it.
 *
 * The first exchange identifies the peer's cluster. The application state, which may be large, is transferred in the
 * second, with only one member per cluster. If the peer lists this member's name at another address, that address is
 * first checked for a live member.
 */
function contact(
  context: Context,
  pushPulls: PushPulls,
  previousAddress: PreviousAddress,
  to: string,
  done: (outcome: SeedOutcome) => void,
): void {
  const { name } = context.self
  let selfConnections = 0
  const settle = (end: ExchangeEnd): void => done(outcomeOf(to, end, selfConnections > 0))
  const exchange = (membersOnly: boolean, onEnd: (end: ExchangeEnd) => void, seen?: PushPull): void => {
    const unlessSelf = (end: ExchangeEnd): void => {
      const triesAgain = !end.ok && end.reachedSelf && ++selfConnections < MAX_SELF_CONNECTIONS
      if (triesAgain) exchange(membersOnly, onEnd, seen)
      else onEnd(end)
    }
    pushPulls.begin({ to, join: true, membersOnly, seen, onEnd: unlessSelf })
  }
  const { confirmedJoin } = context.policy
  const unlessInUse = (end: ExchangeEnd, goOn: () => void): void => {
    if (!end.ok) return settle(end)
    if (end.sawUs) return goOn()
    previousAddress.whenKnown((nameHolder) => {
      if (nameHolder === undefined) return goOn()
      const own = context.table.endpoint(context.table.selfIndex)
      const reason =
        `${to}: the name ${name} is in use by the member at ${nameHolder}, so this one at ${own} is rejected; ` +
        'give each member a unique name'
      done({ address: to, ok: false, reason, nameHolder })
    })
  }
  const onEnd = (first: ExchangeEnd): void =>
    unlessInUse(first, () => {
      let membersOnly = first.ok && first.isStateKnown && !context.hooks.needsState?.()
      if (!confirmedJoin || (first.ok && first.sawUs && membersOnly)) return settle(first)
      const onSecondEnd = (second: ExchangeEnd): void => {
        // The join fails if the exchange that should have transferred the application state failed.
        const end = second.ok || !membersOnly ? second : first
        unlessInUse(end, () => settle(end))
      }
      sampleBackends(context, pushPulls, to, () => {
        const seen = first.ok ? first.remote : undefined
        // Another address of the same load balancer may have begun the transfer meanwhile.
        membersOnly ||= seen !== undefined && !context.hooks.needsState?.() && pushPulls.isFetchingStateOf(to, seen)
        exchange(membersOnly, onSecondEnd, seen)
      })
    })
  exchange(confirmedJoin, onEnd)
}

/** Connections per known member, after which a random load balancer has missed a further one in 1 of 1,000 joins. */
const SAMPLES_PER_MEMBER = 8
const MAX_BACKEND_SAMPLES = 48

/**
 * Exchanges members with further backends if the address may be a load balancer, and has led only to members that are
 * as new as this one. They could otherwise form a cluster of their own beside the existing one.
 */
function sampleBackends({ table, policy }: Context, pushPulls: PushPulls, to: string, done: () => void): void {
  const isNew = (peer: PeerIndex): boolean => isOfSameWave(table, peer)
  if (!policy.catchUp || table.findEndpoint(to) !== NO_PEER || !Array.from(indices(table)).every(isNew)) return done()
  let inFlight = Math.min(MAX_BACKEND_SAMPLES, SAMPLES_PER_MEMBER * table.liveCount)
  const onEnd = (): void => {
    if (--inFlight === 0) done()
  }
  for (let count = inFlight; count > 0; count--) pushPulls.begin({ to, join: true, membersOnly: true, onEnd })
}
