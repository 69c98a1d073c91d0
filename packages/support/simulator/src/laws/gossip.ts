/** Invariants of outgoing traffic: the broadcast queue, packets, and gossip targets. */
import type { Broadcast, BroadcastEnd, Member } from '@hearsay/membership'
import type { Effect } from '@hearsay/membership/internal'
import type { Part } from '@hearsay/wire'
import type { SimNode } from '../node.ts'
import { law } from './checker.ts'
import { isInquiry } from './claims.ts'
import { Interest } from './interest.ts'

/** Among up to this many live members, a broadcast is sent to every other one, plus two more times. */
const SMALL_CLUSTER = 9

const isLive = ({ status }: Member): boolean => status === 'alive' || status === 'suspect'

export const transmissions = law(
  {
    name: 'transmissions',
    law: 'A queued item is sent no more often than the highest retransmit limit in effect at any of its transmissions',
    interest: Interest.news,
  },
  (beliefs, check) => {
    /** Transmission counts by part. A queued item reuses the same part object for every transmission. */
    const sent = new WeakMap<Part, { times: number; limit: number }>()
    return {
      afterInput(node, _input, effects) {
        const { retransmitMultiplier } = beliefs.setting.tuning.gossip
        const { size } = beliefs.view.records
        // The numbers of known names and of live members may have changed within the input.
        const most = size + Number(effects.length > 1)
        const live = [...beliefs.view.records.values()].filter(isLive).length
        const reachesAll = live - beliefs.touched.length <= SMALL_CLUSTER && beliefs.policyOf(node).promptGossip
        const allowed = Math.max(
          retransmitMultiplier * String(most).length,
          reachesAll ? Math.min(most, SMALL_CLUSTER) + 2 : 0,
        )
        for (const effect of effects)
          for (const part of effect.kind === 'send-packet' ? effect.parts : []) {
            const { type } = part.message
            if (type !== 'alive' && type !== 'suspect' && type !== 'dead' && type !== 'user') continue
            const entry = sent.getOrInsertComputed(part, () => ({ times: 0, limit: 1 }))
            entry.times++
            entry.limit = Math.max(entry.limit, allowed)
            const { times, limit } = entry
            check(times <= limit, node, () => `${type} was sent ${times} times; the limit is ${limit}`)
          }
      },
    }
  },
)

/** Packet framing overhead: the compound header, the length of each part, and the checksum. */
const COMPOUND_BYTES = 2
const LENGTH_BYTES = 2
const CHECKSUM_BYTES = 5
const MAX_PARTS = 255
const MAX_PART_BYTES = 65_535

export const packetBudget = law(
  {
    name: 'packet-budget',
    law: 'A packet holds at most 255 distinct parts of at most 65,535 bytes each, and fits its budget unless it is a single user message',
    interest: Interest.packets,
  },
  (beliefs, check) => ({
    sent(node, { parts, checksum, to }) {
      const count = parts.length
      check(count >= 1 && count <= MAX_PARTS, node, () => `a packet to ${to} has ${count} parts`)
      check(count === 1 || new Set(parts).size === count, node, () => `a packet to ${to} holds a part twice`)
      if (count === 1 && parts[0]?.message.type === 'user') return
      let size = checksum ? CHECKSUM_BYTES : 0
      if (count > 1) size += COMPOUND_BYTES + LENGTH_BYTES * count
      for (const { sizeBytes } of parts) {
        size += sizeBytes
        check(sizeBytes <= MAX_PART_BYTES, node, () => `a part to ${to} has ${sizeBytes} bytes`)
      }
      check(size <= beliefs.packetBytes, node, () => `a packet to ${to} has ${size} bytes of ${beliefs.packetBytes}`)
    },
  }),
)

/** Checks that each accepted membership message is either queued for gossip or sent while the same input is handled. */
export const newsQueued = law(
  {
    name: 'news-queued',
    law: 'Every accepted claim and every refutation is gossiped',
  },
  (beliefs, check) => ({
    afterInput(node, input, effects) {
      if (beliefs.view.stopped || input.kind === 'start') return
      // A member that may be isolated keeps its own verdicts local.
      const mayBeLocal = input.kind === 'deadline' && beliefs.policyOf(node).verifiedDeaths
      const news = beliefs.touched.filter(
        ({ before, after }) =>
          after !== undefined &&
          !(mayBeLocal && after.status === 'dead') &&
          (after.status !== before?.status || after.incarnation !== before.incarnation),
      )
      if (news.length === 0) return
      const { items } = node.machine.queueDepths().control
      const isClaim = ({ message }: Part): boolean => 'node' in message && 'incarnation' in message
      const isSent = effects.some((effect) => effect.kind === 'send-packet' && effect.parts.some(isClaim))
      const isPassedOn = items >= news.length || (isSent && (items > 0 || news.length === 1))
      check(isPassedOn, node, () => `${news.map(({ name }) => name).join(', ')} changed, but ${items} items are queued`)
    },
  }),
)

export const controlItems = law(
  {
    name: 'control-items',
    law: 'At most one membership message is queued for gossip per known member',
  },
  (beliefs, check) => ({
    afterInput(node) {
      if (beliefs.view.stopped) return
      const { items } = node.machine.queueDepths().control
      const names = beliefs.view.records.size
      check(items <= names, node, () => `${items} items are queued for ${names} known members`)
    },
  }),
)

/** Bytes sent to one member in a gossip round, after which it gets no further packet. */
const MAX_BURST_BYTES = 20 * 1024

/** Returns the problem with a gossip round that sends several packets to one member, if there is one. */
function burstProblem(effects: readonly Effect[]): string | undefined {
  const got = new Map<string, readonly Part[]>()
  for (const effect of effects) {
    if (effect.kind !== 'send-packet') continue
    const earlier = got.get(effect.to) ?? []
    const bytes = earlier.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    if (bytes >= MAX_BURST_BYTES) return `${effect.to} gets another packet after ${bytes} bytes`
    const all = [...earlier, ...effect.parts]
    if (new Set(all).size < all.length) return `${effect.to} gets something twice in one round`
    if (all.length > MAX_PARTS) return `${effect.to} gets ${all.length} parts in one round`
    got.set(effect.to, all)
  }
  return undefined
}

export const gossipTargets = law(
  {
    name: 'gossip-targets',
    law: 'While broadcasts are queued, a gossip round goes to as many distinct members as allowed: live and recently dead ones, never the sender or one that left. No target gets a duplicate, or a further packet after 20 KiB',
    interest: Interest.news,
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects, now) {
      if (beliefs.due?.reason !== 'gossip') return
      const { records, self } = beliefs.view
      const { gossip } = beliefs.setting.tuning
      const isTarget = ({ name, status, statusSinceMs }: Member): boolean =>
        name !== self && status !== 'left' && (status !== 'dead' || now - statusSinceMs <= gossip.toTheDeadMs)
      const eligible = [...records.values()].filter(isTarget)
      const addresses = new Set(eligible.map(({ address }) => address))
      const targets = effects.flatMap((effect) => (effect.kind === 'send-packet' ? [effect.to] : []))
      for (const to of targets) check(addresses.has(to), node, () => `it gossips to ${to}, where no member listens`)
      // Two names may share an address, if one is a former member.
      if (addresses.size < eligible.length) return
      const count = new Set(targets).size
      const isOnce = count === targets.length || beliefs.policyOf(node).gossipBursts === true
      check(isOnce, node, () => `it gossips to ${targets.join(', ')} in one round`)
      const problem = burstProblem(effects)
      check(problem === undefined, node, () => problem ?? '')
      if (node.machine.queueDepths().control.items === 0) return
      // In a small cluster, a dead member does not take the place of a live one.
      const isSmall =
        beliefs.policyOf(node).promptGossip && [...records.values()].filter(isLive).length <= SMALL_CLUSTER
      const extra = Number(isSmall && eligible.filter(isLive).length >= gossip.nodes && !eligible.every(isLive))
      const must = Math.min(gossip.nodes, eligible.length) + extra
      check(count === must, node, () => `it gossips to ${count} members, expected ${must} of ${eligible.length}`)
    },
  }),
)

export const formerAddresses = law(
  {
    name: 'former-addresses',
    law: 'Gossip to a dead member contains only its accusation. A search for a lost member sends no state until a member known at that address has replied',
    interest: Interest.news | Interest.changes,
  },
  (beliefs, check) => {
    /** The destination of each pending query for a lost member, by exchange ID. */
    const searches = new WeakMap<object, Map<number, string>>()
    return {
      afterInput(node, input, effects) {
        const { view, due } = beliefs
        const streams = effects.filter((effect) => effect.kind === 'open-stream')
        const open = searches.getOrInsertComputed(view, () => new Map<number, string>())
        if (due?.reason === 'rejoin')
          for (const { to, exchange, message } of streams) {
            check(isInquiry(message), node, () => `it sends its state to ${to} before receiving a reply from there`)
            open.set(exchange, to)
          }
        if (input.kind === 'stream-failed') open.delete(input.exchange)
        if (input.kind === 'stream-reply' && open.has(input.exchange)) {
          const to = open.get(input.exchange)!
          open.delete(input.exchange)
          const entries = input.message.type === 'push-pull' ? [...input.message.nodes] : []
          const isKnown = entries.some(({ name }) => view.reference.wasAt(name, to))
          check(isKnown || streams.length === 0, node, () => `it sends its state to an unknown member at ${to}`)
        }
        if (due?.reason !== 'gossip' || !beliefs.policyOf(node).guardedGossip) return
        const live = [...view.records.values()].filter(isLive)
        const addresses = new Set(live.map(({ address }) => address))
        for (const effect of effects) {
          if ((effect.kind !== 'send-packet' && effect.kind !== 'open-stream') || addresses.has(effect.to)) continue
          const isAccusation =
            effect.kind === 'send-packet' &&
            effect.parts.every(
              ({ message }) => message.type === 'dead' && view.records.get(message.node)?.address === effect.to,
            )
          check(isAccusation, node, () => `it gossips more than an accusation to the dead member at ${effect.to}`)
        }
      },
    }
  },
)

/** A broadcast that records how it left the queue. */
export interface CountedBroadcast extends Broadcast {
  readonly ends: BroadcastEnd[]
}

/** Wraps a broadcast to record each `onFinished` call, for {@link queueEndings}. */
export function counted(item: Omit<Broadcast, 'onFinished'>): CountedBroadcast {
  const ends: BroadcastEnd[] = []
  return { ...item, ends, onFinished: (end) => ends.push(end) }
}

const isCounted = (item: Broadcast): item is CountedBroadcast => 'ends' in item

interface Waiting {
  readonly node: SimNode
  readonly life: number
  readonly item: CountedBroadcast
}

export const queueEndings = law(
  {
    name: 'queue-endings',
    law: 'Each queued item ends exactly once: transmitted, superseded, pruned or stopped',
  },
  (beliefs, check) => {
    let waiting: Waiting[] = []
    return {
      afterInput(node, input) {
        if (input.kind === 'broadcast' && isCounted(input.item) && !beliefs.view.stopped)
          waiting.push({ node, life: node.life, item: input.item })
        if (input.kind !== 'stop') return
        for (const { node: owner, life, item } of waiting)
          if (owner === node && life === node.life)
            check(item.ends.length === 1, node, () => `an item ended ${item.ends.length} times when its member stopped`)
        waiting = waiting.filter((each) => each.node !== node)
      },
      end() {
        for (const { node, life, item } of waiting) {
          const count = item.ends.length
          const { items } = node.machine.queueDepths()[item.class]
          // A crash does not finish the queued items.
          const mayBeOpen = node.life !== life || node.state === 'crashed' || items > 0
          const isRight = count === 1 || (count === 0 && mayBeOpen)
          check(
            isRight,
            node,
            () => `an item ended ${count} times (${item.ends.join(', ')}), while ${items} are queued`,
          )
        }
      },
    }
  },
)
