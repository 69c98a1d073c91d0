/** Invariants of the records that a member keeps about its peers and itself. */
import type { Member } from '@hearsay/membership'
import { MAX_QUEUED_BYTES, MAX_QUEUED_ITEMS, type Machine } from '@hearsay/membership/internal'
import { agrees, sameRecord } from './beliefs.ts'
import { law } from './checker.ts'
import type { Claim } from './claims.ts'
import { Interest } from './interest.ts'

/** Formats a record for messages, as `alive@3` or `unknown`. */
const shown = (record: Pick<Member, 'status' | 'incarnation'> | undefined): string =>
  record ? `${record.status}@${record.incarnation}` : 'unknown'
const listed = (claims: readonly Claim[]): string =>
  claims.map(({ type, incarnation, from }) => `${type}@${incarnation} from ${from}`).join(', ')

/**
 * Compares records with the reference model, including suspicions. It implies most other record invariants, which give
 * clearer errors.
 */
export const precedence = law(
  {
    name: 'precedence',
    law: "After each input, a member's records are exactly what the precedence rules derive from the claims that it received",
  },
  (beliefs, check) => ({
    record(node, { isSelf, name, before, after, expected, claims, open }, input) {
      if (isSelf || open) return
      check(agrees(expected, after), node, () => {
        const cause = listed(claims) || beliefs.due?.reason || input.kind
        const is = `${shown(after)} at ${after?.address}`
        return `${name} was ${shown(before)}; after ${cause} it is ${is}, expected ${shown(expected)} at ${expected?.address}`
      })
    },
  }),
)

/**
 * Checks that stale alive messages resurrect no member, using the highest incarnation that the checker itself has seen.
 */
export const evidenceOrder = law(
  {
    name: 'evidence-order',
    law: 'A suspect, dead or left member becomes alive at the same address only with an incarnation above every accepted claim about it',
  },
  (beliefs, check) => ({
    record(node, { isSelf, name, before, after, evidenceBefore }) {
      if (isSelf || !before || before.status === 'alive' || after?.status !== 'alive') return
      if (before.address !== after.address || !beliefs.policyOf(node).evidenceMemory) return
      const { incarnation } = after
      const isNew = incarnation > evidenceBefore
      check(isNew, node, () => `${name}, ${before.status}, came back at ${incarnation}, not above ${evidenceBefore}`)
    },
  }),
)

/** The highest allowed incarnation. The next value is the 32-bit maximum, which no message could supersede. */
const HIGHEST = 2 ** 32 - 2

export const incarnationOrder = law(
  {
    name: 'incarnation-order',
    law: "A member's own incarnation never decreases or exceeds 2^32 − 2; no record has incarnation 0; a record's incarnation never decreases at the same address",
  },
  (_beliefs, check) => ({
    record(node, { isSelf, name, before, after }) {
      if (!after) return
      const { incarnation } = after
      if (isSelf) check(incarnation <= HIGHEST, node, () => `its own incarnation is ${incarnation}`)
      else check(incarnation > 0, node, () => `${name} is recorded at incarnation 0`)
      if (before?.address !== after.address) return
      check(incarnation >= before.incarnation, node, () => `${name} went from ${before.incarnation} to ${incarnation}`)
    },
  }),
)

/**
 * Checks that metadata never reverts to an older version. `convergence` checks that the latest version eventually wins.
 */
export const metadataOrder = law(
  {
    name: 'metadata-order',
    law: 'Members hold only metadata that its owner published, and never revert to an older version',
  },
  (beliefs, check) => {
    /** The metadata that each member has published, oldest first, by name. */
    const published = new Map<string, string[]>()
    /**
     * Names whose member restarted or was the subject of a forged message. Their metadata versions have no defined
     * order.
     */
    const unordered = new Set<string>()
    const seen = new WeakMap<Machine, Map<string, number>>()
    const publish = ({ name, meta }: Member): void => {
      const texts = published.getOrInsert(name, [])
      const text = meta.join()
      if (texts.at(-1) !== text) texts.push(text)
    }
    return {
      lifecycle(node, what) {
        if (what === 'restart') unordered.add(node.name)
      },
      record(node, { name, isSelf, before: known, after, claims }) {
        if (!after) {
          // memberlist discards the incarnation with the record, so it cannot recognize older metadata afterwards.
          if (!beliefs.policyOf(node).evidenceMemory) seen.get(node.machine)?.delete(name)
          return
        }
        if (isSelf) {
          // The metadata that a member had when observation began also counts as published.
          if (known && !published.has(name)) publish(known)
          return publish(after)
        }
        const owner = beliefs.nodes.find((each) => each.name === name)
        const texts = published.get(name)
        if (!owner || !texts || beliefs.strangers.has(owner.machine)) return
        const { incarnation } = owner.machine.self
        if (claims.some((claim) => claim.type === 'alive' && claim.incarnation > incarnation)) unordered.add(name)
        const index = texts.lastIndexOf(after.meta.join())
        check(index >= 0, node, () => `${name} never published ${after.meta.join()}`)
        const indices = seen.getOrInsertComputed(node.machine, () => new Map<string, number>())
        const before = indices.get(name) ?? 0
        if (!unordered.has(name))
          check(index >= before, node, () => `the metadata of ${name} reverted from version ${before} to ${index}`)
        indices.set(name, index)
      },
    }
  },
)

export const staleClaims = law(
  {
    name: 'stale-claims',
    law: 'Claims below the recorded incarnation change nothing',
  },
  (_beliefs, check) => ({
    record(node, { isSelf, name, before, after, claims }, input) {
      if (isSelf || !before || claims.length === 0 || input.kind === 'deadline') return
      const isOld = ({ incarnation, address = before.address }: Claim): boolean =>
        incarnation < before.incarnation && address === before.address
      if (!claims.every(isOld)) return
      const isUnchanged = after !== undefined && sameRecord(before, after)
      check(isUnchanged, node, () => `${name}, ${shown(before)}, changed to ${shown(after)} by ${listed(claims)}`)
    },
  }),
)

export const selfStatus = law(
  {
    name: 'self-status',
    law: 'A member records itself as alive until it leaves and as left afterwards, and then sends no alive message about itself',
    interest: Interest.news | Interest.changes,
  },
  (beliefs, check) => {
    const gone = new WeakSet<Machine>()
    return {
      afterInput({ machine, name }, input, effects) {
        const { status, stopped, node } = beliefs.view
        if (stopped) return
        if (input.kind === 'leave') gone.add(machine)
        else if (input.kind === 'rejoin' && status === 'alive') gone.delete(machine)
        const must = gone.has(machine) ? 'left' : 'alive'
        check(status === must, node, () => `it records itself as ${status}, expected ${must}`)
        if (must === 'alive') return
        for (const effect of effects) {
          if (effect.kind !== 'send-packet') continue
          const isRevived = effect.parts.some(({ message }) => message.type === 'alive' && message.node === name)
          check(!isRevived, node, () => `it left, but told ${effect.to} that it is alive`)
        }
      },
    }
  },
)

/** Detects records that change without a corresponding message or event. */
export const silentRecords = law(
  {
    name: 'silent-records',
    law: 'A record changes only in an input that names it or leads to an event about it',
  },
  (beliefs, check) => ({
    afterInput(node) {
      if (beliefs.swept)
        check(beliefs.strays.length === 0, node, () => `${beliefs.strays.join(', ')} changed unobserved`)
    },
    end() {
      for (const view of beliefs.views()) {
        if (view.stopped) continue
        const strays = beliefs.sweep(view)
        check(strays.length === 0, view.node, () => `${strays.join(', ')} changed unobserved`)
      }
    },
  }),
)

export const addressChange = law(
  {
    name: 'address-change',
    law: 'A name moves to another address only after its member left, or was dead for longer than the reclaim time',
  },
  (beliefs, check) => ({
    record(node, { name, before, after, claims }, _input, now) {
      if (!before || !after) return
      if (before.address === after.address) {
        const isClaimed = claims.some(({ address = before.address }) => address !== before.address)
        if (isClaimed) check(true, node, () => '')
        return
      }
      const { deadNodeReclaimMs } = beliefs.setting.tuning
      const { status, address } = before
      const sinceMs = now - before.statusSinceMs
      // The member may have left in the same input that changed its address.
      const hasLeft = status === 'left' || claims.some(({ type }) => type === 'dead')
      const isReclaimed = status === 'dead' && deadNodeReclaimMs > 0 && sinceMs > deadNodeReclaimMs
      const what = (): string => `${name} moved from ${address} to ${after.address}, ${status} for ${sinceMs} ms`
      check(hasLeft || isReclaimed, node, what)
    },
  }),
)

export const nameConflict = law(
  {
    name: 'name-conflict',
    law: 'A rejected claim to a name from another address leaves the record unchanged',
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects) {
      for (const { name, isSelf, before, after, claims } of beliefs.touched) {
        // Skip inputs whose other messages may have changed the record, including the owner's reply to the conflict
        // check.
        if (!before || claims.length !== 1 || claims[0]!.address === before.address) continue
        // A claim to a live peer's name is always rejected, but emits an event only once the conflict is proven.
        const isHeld = !isSelf && claims[0]!.type === 'alive' && ['alive', 'suspect'].includes(before.status)
        const isReported = effects.some(
          (effect) => effect.kind === 'event' && effect.event.type === 'conflict' && effect.event.member.name === name,
        )
        if (!isHeld && !isReported) continue
        const isUnchanged = after !== undefined && sameRecord(before, after)
        check(isUnchanged, node, () => `${name} changed in a conflict: ${shown(before)} to ${shown(after)}`)
      }
    },
  }),
)

export const reaping = law(
  {
    name: 'reaping',
    law: 'Only dead and left members are reaped, and only after the gossip-to-the-dead period; no member reaps itself',
  },
  (beliefs, check) => ({
    record(node, { name, isSelf, before, after }, _input, now) {
      if (isSelf) check(after !== undefined, node, () => 'it reaped itself')
      if (!before || after) return
      const { status, statusSinceMs } = before
      const goneMs = now - statusSinceMs
      const isDue = goneMs > beliefs.setting.tuning.gossip.toTheDeadMs && (status === 'dead' || status === 'left')
      check(isDue, node, () => `it reaped ${name}, ${status} for ${goneMs} ms`)
    },
  }),
)

/** Number of inputs between two checks of the queue sizes. */
const EVERY = 64

export const memoryBounds = law(
  {
    name: 'memory-bounds',
    law: 'Records exist only for names that a member has used; queues stay within their limits',
  },
  (beliefs, check) => {
    const names = new Set<string>()
    let inputs = 0
    return {
      afterInput(node) {
        const { nodes } = beliefs
        for (let at = names.size; at < nodes.length; at++) names.add(nodes[at]!.name)
        if (++inputs % EVERY !== 0 || beliefs.view.stopped) return
        const depths = node.machine.queueDepths()
        for (const lane of ['local', 'relayed', 'user'] as const) {
          const { items, bytes } = depths[lane]
          const isBounded = items <= MAX_QUEUED_ITEMS && bytes <= MAX_QUEUED_BYTES
          check(isBounded, node, () => `${items} items of ${bytes} bytes are queued in ${lane}`)
        }
        const { size } = beliefs.view.records
        // At time 0, a member of a formed cluster already has records of those that are created after it.
        if (nodes.length > 0 && beliefs.worldMs > 0)
          check(size <= names.size, node, () => `it has ${size} records of ${names.size} names`)
      },
      record(node, { name, before, after }) {
        if (beliefs.nodes.length > 0 && !before && after)
          check(names.has(name), node, () => `it knows ${name}, which never existed`)
      },
    }
  },
)
