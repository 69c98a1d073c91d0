/** The waits and rejections that the manual allows a call in routine operation. */
import { SHARD_COUNT, shardOf } from '@hearsay/sharding/src/protocol.ts'
import type { Application, Environment } from './application.ts'

/** docs/sharding.md, "Give every host seeds": a new host waits this long unless it finds a running member. */
const DISCOVERY_MS = 3000
/** docs/reference/rings.md, "Crashes": an instance of an unknown member keeps its keys this long after a heartbeat. */
const UNKNOWN_MEMBER_GRACE_MS = 4000

export interface Allowance {
  /** Whether the call has a reason to wait at this moment. Its time limit counts from the last such moment. */
  mayWait(): boolean
  mayReject(code: unknown): boolean
}

/** docs/reference/rings.md, "Requests during failover": a crash affects the requests for that member's keys. */
export function ringRequestAllowance(caller: Application, key: string, environment: Environment): Allowance {
  /** The addresses of the key's crashed owners. Only a successor at one of them can get the request while it starts. */
  const lost = new Set<string>()
  const mayWait = (): boolean => {
    const name = workerOf(caller, key)?.id
    const isCrashed = caller.undetectedCrashes.includes(name)
    if (isCrashed) lost.add(caller.node.member(name!)!.address)
    return (
      isCrashed ||
      environment.starting().some((each) => isBuffering(each) && lost.has(each.host.address)) ||
      isInGracePeriod(caller, key, environment) ||
      mayBeRefused(caller, key, environment)
    )
  }
  return { mayWait, mayReject: (code) => lost.size > 0 && (code === 'CONNECTION_LOST' || code === 'MEMBER_GONE') }
}

/** Whether a member assigns a key to a crashed process that it does not list, because the last heartbeat is recent. */
function isInGracePeriod(member: Application, key: string, { ledger, named }: Environment): boolean {
  const owner = workerOf(member, key)
  if (!owner || member.node.member(owner.id)) return false
  const ageMs = member.process.options.system.wallNow() - owner.heartbeatAtMs
  return ageMs < UNKNOWN_MEMBER_GRACE_MS && named(owner.id).some(({ label }) => ledger.crashes.has(label))
}

/**
 * Whether the receiver of a request still assigns its key to a crashed process, and either the caller or the receiver
 * joined too late to list that process. The two then move the key at different times.
 */
function mayBeRefused(caller: Application, key: string, environment: Environment): boolean {
  const receiverName = workerOf(caller, key)?.id
  const receiver = environment.serving().find(({ node }) => node.name === receiverName)
  if (!receiver) return false
  const name = workerOf(receiver, key)?.id
  if (receiver.undetectedCrashes.includes(name)) return !caller.node.member(name!)
  return isInGracePeriod(receiver, key, environment)
}

/**
 * docs/sharding.md, "After a crash": a call waits for the verdict if its key needs a new holder, and rejects only if
 * the crashed member may have run it.
 */
export function shardedCallAllowance(
  caller: Application,
  key: string,
  { ledger, serving, starting }: Environment,
): Allowance {
  let hasLostOwner = false
  const mayWait = (): boolean => {
    const name = roomOwner(caller, key)
    const owner = serving().find(({ node }) => node.name === name)
    const holder = ledger.holders.get(key)
    hasLostOwner ||= caller.undetectedCrashes.includes(name)
    if (owner && owner.label === holder && !hasLostOwner) return false
    // docs/reference/sharding.md: acquiring a key needs an answer from every member.
    return (
      starting().some(isBuffering) ||
      serving().some((each) => each.undetectedCrashes.length > 0) ||
      serving().every(({ readyAtMs }) => ledger.now < readyAtMs + DISCOVERY_MS)
    )
  }
  return { mayWait, mayReject: (code) => hasLostOwner && code === 'OUTCOME_UNKNOWN' }
}

/** docs/messages.md: a process buffers requests until `createNode` has resolved. */
const isBuffering = ({ node }: Application): boolean => node === undefined

/** Returns the instance to which a member's ring assigns the key of a request. */
const workerOf = ({ node }: Application, key: string) => node.ring('workers').owner(key)?.instance

/** Returns the name of the host to which a member's ring assigns a key of the sharded state. */
export const roomOwner = ({ node }: Application, key: string): string | undefined =>
  node.ring('sharding/rooms').owner({ token: ((shardOf(key) + 0.5) * 2 ** 32) / SHARD_COUNT })?.instance.id
