/** Members: `GET /api/v1/members`, `GET /api/v1/events` and `GET /ready`. */

import type { Evidence, Member, MemberEvent, MemberProblem } from '@hearsay/membership'
import { networkProblemCodes } from '@hearsay/runtime/internal'
import type { AdminNode, SeedStatus } from '../admin-node.ts'
import type { EventLog } from '../http/event-stream.ts'
import type { AdminSystem } from '../system.ts'

/** A member in API responses. */
export interface MemberJson {
  readonly name: string
  /** IP address, without brackets. */
  readonly addr: string
  readonly port: number
  readonly state: Member['status']
  readonly incarnation: number
  /** The member's metadata, in base64. */
  readonly meta: string
  /** Version of the membership protocol; 0 when the member did not announce one. */
  readonly protocol: number
  /**
   * Round-trip time in milliseconds. `null` for the local member and for members that never acknowledged a direct
   * probe.
   */
  readonly rttMs: number | null
}

/** Converts members to their API form, sorted by name. */
export const membersJson = (members: readonly Member[]): { readonly members: readonly MemberJson[] } => ({
  members: sortedByName(members).map(memberJson),
})

/** Converts a member to its API form. */
export function memberJson(member: Member): MemberJson {
  const { host, port } = splitAddress(member.address)
  return {
    name: member.name,
    addr: host,
    port,
    state: member.status,
    incarnation: member.incarnation,
    meta: member.meta.toBase64(),
    protocol: member.versions?.protocolCurrent ?? 0,
    rttMs: member.rttMs ?? null,
  }
}

/** Splits `ip:port` into the host, without brackets, and the port. The port is 0 if it is missing. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port] = /^(?:\[([^\]]*)\]|([^:]*))(?::(\d+))?$/.exec(address) ?? []
  return { host: bracketed ?? plain ?? address, port: Number(port ?? 0) }
}

/** Sorts members by name, in UTF-16 code unit order, which does not depend on the locale. */
export const sortedByName = (members: readonly Member[]): readonly Member[] =>
  [...members].sort((left, right) => (left.name < right.name ? -1 : left.name > right.name ? 1 : 0))

/** The response body of `GET /ready`. */
export interface ReadyJson {
  readonly ready: boolean
  /** Whether the node has joined a seed or has no seeds. */
  readonly joined: boolean
  readonly seeds: readonly SeedStatus[]
  /** Problems that an operator must fix. They do not affect `ready`. Absent when there are none. */
  readonly problems?: readonly MemberProblem[]
}

/**
 * Returns the body of `GET /ready`. A node is ready once it is listening and has tried each seed; with `requiresJoin`,
 * it must also have joined one. A node that could not join because another live member has its name is never ready.
 */
export function readiness(node: AdminNode | undefined, requiresJoin: boolean): ReadyJson {
  if (!node) return { ready: false, joined: false, seeds: [] }
  const seeds = node.seeds()
  const problems = problemsOf(node)?.map(withoutApplicationData)
  const { joined } = node
  const triedAll = joined || seeds.every((seed) => seed.outcome !== 'pending')
  const mayBeAlone = !requiresJoin && seeds.every(({ code }) => code !== 'NAME_IN_USE')
  return { ready: triedAll && (joined || mayBeAlone), joined, seeds, ...(problems && { problems }) }
}

/** Returns a problem as `/ready` shows it, which needs no token. */
const withoutApplicationData = ({ code, message }: MemberProblem): MemberProblem => ({
  code,
  message: networkProblemCodes.has(code) ? message : 'see the log or the live page for details',
})

/** Returns the problems that a node reports, or `undefined` if there are none. */
export function problemsOf(node: AdminNode): readonly MemberProblem[] | undefined {
  const problems = node.problems()
  return problems.length > 0 ? problems : undefined
}

/** A membership event in API responses. */
export interface MembershipEventJson {
  readonly type: MemberEvent['type']
  /** When this node observed the event, in ISO 8601. */
  readonly at: string
  readonly member: MemberJson
  /** The accuser, the members that confirmed, how this node learned of the event, and how long the suspicion lasted. */
  readonly evidence: Evidence
  /** `conflict` only: the address that claimed the name. */
  readonly claimedBy?: string
}

/** How often to check whether the node has started. */
const START_CHECK_MS = 100

/** Appends a node's membership events to `log` once the node has started. Returns a function that stops logging. */
export function logEvents(node: () => AdminNode | undefined, system: AdminSystem, log: EventLog): () => void {
  const closing = new AbortController()
  async function follow(started: AdminNode): Promise<void> {
    for await (const { type, member, evidence, claimedBy } of started.events({ signal: closing.signal })) {
      const event: MembershipEventJson = {
        type,
        at: new Date(system.wallNowMs()).toISOString(),
        member: memberJson(member),
        evidence,
        ...(claimedBy === undefined ? {} : { claimedBy }),
      }
      log.append(type, event, started.bootId)
    }
  }
  let stopChecking = (): void => {}
  function check(): void {
    const started = node()
    if (!started) return
    stopChecking()
    // The iteration rejects when the node is closed. That is harmless, because no more events follow.
    follow(started).catch(() => {})
  }
  if (node()) check()
  else stopChecking = system.every(START_CHECK_MS, check)
  return () => {
    stopChecking()
    closing.abort()
  }
}
