/** The invariants of dissemination. Each case runs twice with one seed: with connections, and with gossip alone. */
import type { Violation } from '@hearsay/simulator'
import { percentile } from '../statistics/summary.ts'
import type { DisseminationCase } from './case.ts'
import { HORIZON_MS, type Measurement, measure } from './trial.ts'

/** Targets for a healthy cluster: messages per change and member, and open connections of one member. */
export const MAX_MESSAGES_PER_MEMBER = 1.2
export const MAX_CONNECTIONS = 64

/** Half a gossip interval. */
const SAMPLING_MARGIN_MS = 100

export interface Outcome {
  readonly connections: Measurement
  /** The gossip-only baseline, or `undefined` for a healthy network, whose invariants use absolute limits. */
  readonly gossip: Measurement | undefined
  readonly violations: readonly Violation[]
}

export const p99 = (values: readonly number[]): number => percentile(values, 0.99)

export async function check(each: DisseminationCase): Promise<Outcome> {
  const connections = await measure(each, 'connections')
  const gossip = each.scenario === 'healthy' ? undefined : await measure(each, 'gossip')
  const broken = gossip ? brokenUnderFaults(each, connections, gossip) : brokenWhenHealthy(each, connections)
  const violations = Object.entries(broken).flatMap(([checker, what]) =>
    what ? [{ checker, what, atMs: 0, node: undefined }] : [],
  )
  return { connections, gossip, violations }
}

/** The violation message of each invariant by name, or `false` if it holds. */
type Broken = Readonly<Record<string, string | false>>

function brokenWhenHealthy({ programs, changeCount }: DisseminationCase, own: Measurement): Broken {
  const perMember = own.messageCount / changeCount / programs.length
  return {
    'every-member': missed(own) > 0 && `${missed(own)} deliveries were left to anti-entropy`,
    'no-gossip': own.gossipedCount > 0 && `${own.gossipedCount} changes were queued for gossip`,
    'few-messages': perMember > MAX_MESSAGES_PER_MEMBER && `${perMember.toFixed(2)} messages per change and member`,
    'few-connections': own.mostConnections > MAX_CONNECTIONS && `${own.mostConnections} connections at one member`,
  }
}

/**
 * Among members with connections, the time to reach the last member is compared strictly. Gossip-only members receive
 * changes at random in both runs, so the two maxima are samples of nearly the same distribution. For them, all
 * deliveries are compared, with a margin.
 */
function brokenUnderFaults({ programs }: DisseminationCase, own: Measurement, gossip: Measurement): Broken {
  const isByChance = programs.some((program) => program === 'go' || program === '607bccd')
  const [ownMs, gossipMs] = [own, gossip].map((each) => p99(isByChance ? each.arrivalMs : each.lastMs)) as [
    number,
    number,
  ]
  const isWorse = ownMs > gossipMs + (isByChance ? SAMPLING_MARGIN_MS : 0)
  return {
    'no-worse-than-gossip': isWorse && `p99 is ${ownMs.toFixed(0)} ms, and ${gossipMs.toFixed(0)} ms with gossip alone`,
  }
}

export const missed = ({ arrivalMs }: Measurement): number => arrivalMs.filter((ms) => ms >= HORIZON_MS).length
