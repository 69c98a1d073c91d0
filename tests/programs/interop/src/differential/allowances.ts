/**
 * Allowed differences between hearsay's state machine with the `faithful` policy and a memberlist member. Each has an
 * id and an exact predicate. A difference that matches none of them is a bug.
 */
import { formatAddress, Part } from '@hearsay/wire'
import { canonical, sameBytes, sameIp } from './addresses.ts'
import { type Claimed, claimsOf } from './claims.ts'
import type { Both, Difference, View } from './compare.ts'
import { describeMessage, describeState, OwnPings } from './describe.ts'
import { bytesOf } from './hex.ts'
import type { MemberSettings, Observation } from './observation.ts'
import type { Step } from './steps.ts'

/** The step in which a difference was found. */
export interface Case {
  readonly step: Step
  readonly said: Both<Observation>
  readonly settings: MemberSettings
  readonly before: Both<View>
  readonly after: Both<View>
  /** Keys of the messages that Go's broadcast queue lost. */
  readonly lost: ReadonlySet<string>
  /** Whether Go's queue has given a message a lower id than an older one, in this step or earlier. */
  readonly isRenumbered: boolean
  /** All differences found in the step. */
  readonly found: readonly Difference[]
}

/** One allowed difference. */
export interface Allowance {
  /** Identifier, which is also the key of the example in examples.ts. */
  readonly id: string
  /** Human-readable description of the difference. */
  readonly what: string
  /** Whether the members' records or queued messages for the name diverge afterwards. */
  readonly tears: boolean
  /** Whether the queue order diverges, so that the rest of the sequence cannot be compared. */
  readonly ends?: boolean
  explains(difference: Difference, at: Case): boolean
  /** Returns other names whose internal state may have diverged without a visible difference yet. */
  alsoTears?(at: Case): readonly string[]
}

/** Returns the name of the member that a difference concerns, if any. */
export function nameOf(difference: Difference, self: string): string | undefined {
  switch (difference.kind) {
    case 'record':
      return difference.name
    case 'part':
      return 'node' in difference.message ? difference.message.node : undefined
    case 'told':
      return difference.detail.split(' ')[0]
    case 'health':
      return self
    default:
      return undefined
  }
}

/** Whether the step contains a message about the difference's member that satisfies `test`. */
const isAboutClaim = (difference: Difference, { step, settings }: Case, test: (claim: Claimed) => boolean): boolean => {
  const name = nameOf(difference, settings.name)
  return name !== undefined && claimsOf(step).some((claim) => claim.node === name && test(claim))
}

/**
 * Whether both members skip an entry of a push/pull because its lowest protocol version is 0. Any other invalid range
 * makes them reject the whole state.
 */
const hasInvalidVersions = ({ versions = '' }: Claimed): boolean => versions.startsWith('00')

/**
 * If the step makes Go record an unknown member that was announced with incarnation 0, returns that claim and the later
 * ones about the member. Otherwise, returns none.
 */
function phantomClaims(difference: Difference, { step, settings, before }: Case): readonly Claimed[] {
  const name = nameOf(difference, settings.name)
  if (name === undefined || name === settings.name || before.go.has(name)) return []
  const claims = claimsOf(step).filter(({ node }) => node === name)
  const first = claims.findIndex((claim) => claim.kind === 'alive' && !hasInvalidVersions(claim))
  return claims[first]?.incarnation === 0 ? claims.slice(first) : []
}

/** Whether the step and the prior record together contain both forms of the member's address. */
function hasTwoForms(name: string | undefined, { step, before }: Case): boolean {
  const claims = claimsOf(step).filter(({ kind, node }) => kind === 'alive' && node === name)
  const known = name === undefined ? undefined : before.go.get(name)?.address
  const forms = [...claims.map(({ address = '' }) => bytesOf(address)), ...(known ? [known] : [])]
  return claims.length > 0 && forms.some((a) => forms.some((b) => a.length !== b.length && sameIp(a, b)))
}

/** Whether the two records of a member differ only in the form of the address. */
function differInForm(name: string, { go, ours }: Both<View>): boolean {
  const left = go.get(name)
  const right = ours.get(name)
  if (!left || !right || sameBytes(left.address, right.address) || !sameIp(left.address, right.address)) return false
  return describeState({ ...left, address: right.address }) === describeState(right)
}

/** Total size of the distinct messages sent in a step, in bytes. */
function saidBytes({ go, ours }: Both<Observation>): number {
  const pings = new OwnPings()
  const messages = [...go.packets, ...ours.packets].flatMap((packet) => packet.messages)
  const sizes = new Map(messages.map((message) => [describeMessage(message, pings), new Part(message).sizeBytes]))
  return [...sizes.values()].reduce((sum, sizeBytes) => sum + sizeBytes, 0)
}

/** All allowed differences. */
export const allowances: readonly Allowance[] = [
  {
    id: 'address-forms',
    what: 'The 4-byte and the 16-byte form of one IPv4 address: each member keeps the form that it heard first.',
    tears: false,
    explains(difference, { after }) {
      if (difference.kind === 'part') {
        const { by, message } = difference
        if (message.type !== 'alive') return false
        const record = after[by].get(message.node)
        return sameBytes(record?.address ?? null, message.address) && differInForm(message.node, after)
      }
      return difference.kind === 'record' && differInForm(difference.name, after)
    },
  },
  {
    id: 'address-conflict',
    what: 'An alive message with the other form of the known address causes no conflict.',
    tears: true,
    explains: (difference, at) => hasTwoForms(nameOf(difference, at.settings.name), at),
  },
  {
    id: 'incarnation-zero',
    what: 'An alive message of an unknown member with incarnation 0 is ignored. Go records the member as dead.',
    tears: true,
    explains: (difference, at) =>
      difference.kind === 'record' &&
      difference.go?.state === 2 &&
      difference.go.incarnation === 0 &&
      !difference.ours &&
      phantomClaims(difference, at).length > 0,
    // Suspicions that start in the same step derive their expected confirmations from the member count, which differs.
    alsoTears: ({ step }) => claimsOf(step).flatMap(({ kind, node }) => (kind === 'suspect' ? [node] : [])),
  },
  {
    id: 'after-incarnation-zero',
    what: 'Further entries about such a member in the same push/pull find no record.',
    tears: true,
    explains: (difference, at) => at.step.op !== 'packet' && phantomClaims(difference, at).length > 1,
  },
  {
    id: 'version-updates',
    what: 'The application is told when only the versions of a member changed.',
    tears: false,
    explains: (difference, at) =>
      difference.kind === 'told' &&
      difference.by === 'ours' &&
      difference.type === 'update' &&
      isAboutClaim(difference, at, ({ kind }) => kind === 'alive'),
  },
  {
    id: 'replaced-by-refutation',
    what: 'A refutation replaces other queued messages about the same member.',
    tears: false,
    explains: (difference, { settings, after }) => {
      if (difference.kind !== 'part' || difference.by !== 'go') return false
      const { message } = difference
      const own = after.go.get(settings.name)
      if (message.type !== 'alive' || message.node !== settings.name || !own) return false
      return message.incarnation < own.incarnation || own.state === 3
    },
  },
  {
    id: 'last-incarnation',
    what: 'The incarnation of the local member stops at 2^32 − 2. Go continues with 0, and others ignore the member.',
    tears: true,
    explains: (difference, { settings, before, step }) => {
      const own = before.ours.get(settings.name)?.incarnation ?? 0
      const claimed = claimsOf(step).filter(({ node }) => node === settings.name)
      const highest = Math.max(own, ...claimed.map(({ incarnation }) => incarnation))
      return highest >= 2 ** 32 - 2 && nameOf(difference, settings.name) === settings.name
    },
  },
  {
    id: 'join-after-leave',
    what: 'A member that left cannot join.',
    tears: true,
    explains: (difference, { settings, before, step }) =>
      step.op === 'join' && before.ours.get(settings.name)?.state === 3 && difference.kind !== 'health',
  },
  {
    id: 'lost-broadcast',
    what: 'Go’s queue sometimes loses a message, since its numbers begin again when it is empty. Ours sends it.',
    tears: false,
    explains: (difference, { settings, lost }) => {
      if (difference.kind !== 'part' || difference.by !== 'ours' || !('node' in difference.message)) return false
      const { node } = difference.message
      // Go queues refutations by address, not by name.
      return lost.has(node) || (node === settings.name && lost.has(hostOf(settings.address)))
    },
  },
  {
    id: 'order-of-broadcasts',
    what: 'When a packet is full, a message that Go lost leaves room for another one. Once its numbers began again, Go also sends the older of two messages first.',
    tears: false,
    ends: true,
    explains: (difference, { said, settings, found, lost, isRenumbered }) => {
      if (difference.kind !== 'part' || saidBytes(said) <= settings.packetBytes) return false
      if (lost.size > 0) return true
      const { text, message } = difference
      const { sizeBytes } = new Part(message)
      // Matches if the message was swapped with another one of the same size.
      return (
        isRenumbered &&
        found.some(
          (other) => other.kind === 'part' && other.text !== text && new Part(other.message).sizeBytes === sizeBytes,
        )
      )
    },
  },
  {
    id: 'missing-versions',
    what: 'An alive message without all six version bytes is ignored.',
    tears: true,
    explains: (difference, at) =>
      isAboutClaim(difference, at, ({ kind, versions = '' }) => kind === 'alive' && versions.length < 12),
  },
  {
    id: 'end-of-announcement',
    what: 'An announcement also ends when a refutation replaces it, or when there is no other member.',
    tears: false,
    explains: (difference) =>
      difference.kind === 'told' &&
      difference.type === 'finished' &&
      (difference.detail.startsWith('updateMeta') || difference.detail.startsWith('leave')),
  },
]

/** Returns the allowance that explains a difference, if any. */
export const explain = (difference: Difference, at: Case): Allowance | undefined =>
  allowances.find((allowance) => allowance.explains(difference, at))

/** An address as Go writes it. */
function hostOf(address: string): string {
  const endpoint = formatAddress(canonical(bytesOf(address)), 0)
  return endpoint.slice(0, endpoint.lastIndexOf(':'))
}
