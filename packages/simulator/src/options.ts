/** Validates the options of clusters, links and worlds. */
import { MAX_META_BYTES, MIN_PACKET_BUDGET_BYTES } from '@hearsay/membership'
import { checkMemberName, memberlistChecks, noResearch } from '@hearsay/membership/internal'
import { OptionProblems } from '@hearsay/runtime'
import {
  type Check,
  type Checks,
  callable,
  checkedLater,
  checkOptions,
  count,
  type ErrorFactory,
  each,
  flag,
  group,
  must,
  mustWithoutValue,
  number,
  objectWith,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { parseAddress } from '@hearsay/wire'
import type { ClusterOptions, FormOptions, NodeOptions } from './cluster.ts'
import type { Envelope } from './codec.ts'
import { SimulatorError } from './errors.ts'
import type { LinkOptions } from './links.ts'
import type { NetworkOptions } from './network.ts'

const anObject = objectWith()

export const linkChecks: Checks<LinkOptions> = {
  delay: callable,
  loss: number(0, 1),
  duplicate: number(0, 1),
  reorder: number(0, 1),
  reorderByMs: number(0),
}

const networkChecks: Checks<NetworkOptions> = {
  ...linkChecks,
  receiveQueue: count(0),
}

const envelopeChecks: Checks<Envelope> = {
  label: memberlistChecks.label,
  encryption: anObject,
  compression: memberlistChecks.compression,
}

export const worldChecks: Checks<{ readonly seed?: number }> = {
  seed: must('a number', Number.isFinite),
}

const workings: Checks<Pick<ClusterOptions, 'tuning' | 'policy' | 'research' | 'delegates'>> = {
  tuning: memberlistChecks.tuning,
  policy: memberlistChecks.policy,
  research: group(each(Object.keys(noResearch), checkedLater)),
  delegates: callable,
}

export const clusterChecks: Checks<ClusterOptions> = {
  ...worldChecks,
  ...workings,
  world: anObject,
  network: group(networkChecks),
  bytes: flag,
  envelope: group(envelopeChecks),
  packetBudgetBytes: count(MIN_PACKET_BUDGET_BYTES),
  nameOf: callable,
  observers: mustWithoutValue('a list', Array.isArray),
}

const commonChecks: Checks<FormOptions> = {
  ...workings,
  meta: (problems, value, path) => {
    if (problems.require(value instanceof Uint8Array, path, 'must be a Uint8Array'))
      problems.count((value as Uint8Array).length, `${path}.length`, 0, MAX_META_BYTES)
  },
  versions: anObject,
  hooks: anObject,
  localState: callable,
  onEffect: callable,
}

export const nodeChecks: Checks<NodeOptions> = {
  ...commonChecks,
  name: checkMemberName,
  address: (problems, value, path) => {
    const place = typeof value === 'string' ? parseAddress(value) : undefined
    problems.require(place !== undefined && place.port > 0, path, 'must be an address such as 10.0.0.1:7946')
  },
  incarnation: memberlistChecks.initialIncarnation,
}

const ofOne: Check = (problems, _value, path) =>
  problems.require(false, path, 'applies to a single member, and form() creates several')

export const formChecks: Checks<NodeOptions> = { ...commonChecks, name: ofOne, address: ofOne, incarnation: ofOne }

export const badOption: ErrorFactory = (message) => new SimulatorError('BAD_OPTION', message)

/**
 * Throws `BAD_OPTION` if there are any `problems` or invalid options. Options are listed in the order in which they
 * were given.
 */
export function assertValidOptions<Options>(
  options: Options,
  checks: Checks<Options>,
  problems = new OptionProblems(),
): void {
  for (const [name, value] of Object.entries(problems.group(options, 'options') ?? {}))
    checkOptions(problems, { [name]: value }, checks)
  throwIfAny(problems, badOption)
}
