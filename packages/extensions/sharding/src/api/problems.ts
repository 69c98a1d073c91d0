/** The entries that a host adds to `node.problems()`, and the warning of a member that waits for its seeds. */
import type { HearsayNode } from '@hearsay/node'
import { messageOf } from '@hearsay/runtime/internal'
import type { Outgoing } from '../handover/outgoing.ts'
import type { Shards } from '../keys/shards.ts'

export type Problem = ReturnType<HearsayNode['problems']>[number]

/** Time without progress after which a handover is reported. */
const STUCK_MS = 10_000
/** How long a failed save is reported if no other save follows. */
const FAILED_COMMIT_MS = 60_000

export function problemsOf(shards: Shards, outgoing: Outgoing): Problem[] {
  const found = [
    ['HEARSAY_SHARDING_UNAVAILABLE', refusal(shards)],
    ['HEARSAY_SHARDING_SAVES_OVERDUE', overdueSaves(shards)],
    ['HEARSAY_SHARDING_HANDOVER_STUCK', stuckHandover(shards, outgoing)],
  ] as const
  return found.flatMap(([code, text]) =>
    text ? [{ code, message: `the sharded state ${shards.settings.name} ${text}` }] : [],
  )
}

/** Returns a function that warns once if calls wait for a seed. They keep waiting, as replicas start in any order. */
export function seedWarning(node: HearsayNode, { placement, settings }: Shards): () => void {
  let hasWarned = false
  return () => {
    if (hasWarned || placement.hasJoined || node.joined) return
    hasWarned = true
    settings.logger.warn(
      `calls to the sharded state ${settings.name} are waiting until this member reaches one of its seeds; start another member, or remove the seeds (the join option) to run alone in development or as the only host`,
      { state: settings.name, code: 'HEARSAY_SHARDING_UNAVAILABLE' },
    )
  }
}

function refusal({ placement, settings, isLeaving }: Shards): string | undefined {
  if (placement.hasQuorum || isLeaving) return undefined
  return placement.hasJoined
    ? `refuses calls, because minMembers is ${settings.minMembers} and the number of live hosts is ${placement.hosts.length}; start more hosts, or check the network`
    : 'refuses calls, because this member has reached no seed; see node.seeds(), then start another member, or remove the seeds (the join option) to run alone in development or as the only host'
}

function overdueSaves({ failure, settings }: Shards): string | undefined {
  const isFailing = failure !== undefined && failure.atMs > settings.system.now() - FAILED_COMMIT_MS
  return isFailing ? `cannot save: ${messageOf(failure.error)}; check the database` : undefined
}

function stuckHandover({ all, settings }: Shards, outgoing: Outgoing): string | undefined {
  const kept = all.find((shard) => shard.isKept)?.obstacle
  if (kept) return `cannot hand over the key ${kept.key}, which stays on this member until it stops: ${kept.reason}`
  const stalledMs = settings.system.now() - outgoing.progressAtMs
  const [receiver] = outgoing.receivers()
  if (receiver === undefined || stalledMs < STUCK_MS) return undefined
  return `has handed nothing over to ${receiver} for ${Math.round(stalledMs / 1000)} s; check that member, and the log for failing callbacks`
}
