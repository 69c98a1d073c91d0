/** Checks of the options of clusters, links and worlds. */
import { improved, MAX_META_BYTES, MAX_NAME_BYTES, MIN_PACKET_BUDGET_BYTES } from '@hearsay/membership'
import { checkTuning, MAX_INCARNATION, noResearch } from '@hearsay/membership/internal'
import { OptionProblems } from '@hearsay/runtime'
import { MAX_LABEL_BYTES, parseAddress } from '@hearsay/wire'
import type { ClusterOptions, FormOptions, NodeOptions } from './cluster.ts'
import type { Envelope } from './codec.ts'
import { SimulatorError } from './errors.ts'
import type { LinkOptions } from './links.ts'
import type { NetworkOptions } from './network.ts'

/** Notes what is wrong with one option. */
type Check = (value: unknown, path: string, problems: OptionProblems) => void
type Checks<Options> = { readonly [Name in keyof Options]-?: Check }

const aFunction: Check = (value, path, problems) => problems.callable(value, path, 'a function')
const aShare: Check = (value, path, problems) => problems.number(value, path, 0, 1)
const aGroup: Check = (value, path, problems) => problems.group(value, path)
const group =
  <Options extends object>(checks: Checks<Options>): Check =>
  (value, path, problems) =>
    checkGroup(value, checks, problems, path)

export const linkChecks: Checks<LinkOptions> = {
  delay: aFunction,
  loss: aShare,
  duplicate: aShare,
  reorder: aShare,
  reorderByMs: (value, path, problems) => problems.number(value, path, 0),
}

const networkChecks: Checks<NetworkOptions> = {
  ...linkChecks,
  receiveQueue: (value, path, problems) => problems.count(value, path, 0),
}

const envelopeChecks: Checks<Envelope> = {
  label: (value, path, problems) => problems.text(value, path, 0, MAX_LABEL_BYTES),
  encryption: aGroup,
  compression: (value, path, problems) => problems.choice(value, path, ['lzw', 'snappy', 'none']),
}

export const worldChecks: Checks<{ readonly seed?: number }> = {
  seed: (value, path, problems) => problems.require(Number.isFinite(value), path, `must be a number, not ${value}`),
}

const workings: Checks<Pick<ClusterOptions, 'tuning' | 'policy' | 'research' | 'delegates'>> = {
  tuning: (value, _path, problems) => checkTuning(value, problems),
  policy: (value, path, problems) => {
    const switches = problems.group(value, path)
    if (!switches) return
    problems.names(switches, improved, `${path}.`)
    for (const [name, each] of Object.entries(switches)) problems.flag(each, `${path}.${name}`)
  },
  research: (value, path, problems) => {
    const switches = problems.group(value, path)
    if (switches) problems.names(switches, noResearch, `${path}.`)
  },
  delegates: aFunction,
}

export const clusterChecks: Checks<ClusterOptions> = {
  ...worldChecks,
  ...workings,
  world: aGroup,
  network: group(networkChecks),
  bytes: (value, path, problems) => problems.flag(value, path),
  envelope: group(envelopeChecks),
  packetBudgetBytes: (value, path, problems) => problems.count(value, path, MIN_PACKET_BUDGET_BYTES),
  nameOf: aFunction,
  observers: (value, path, problems) => problems.require(Array.isArray(value), path, 'must be a list'),
}

const commonChecks: Checks<FormOptions> = {
  ...workings,
  meta: (value, path, problems) => {
    if (problems.require(value instanceof Uint8Array, path, 'must be a Uint8Array'))
      problems.count((value as Uint8Array).length, `${path}.length`, 0, MAX_META_BYTES)
  },
  versions: aGroup,
  hooks: aGroup,
  localState: aFunction,
  onEffect: aFunction,
}

export const nodeChecks: Checks<NodeOptions> = {
  ...commonChecks,
  name: checkName,
  address: (value, path, problems) => {
    const place = typeof value === 'string' ? parseAddress(value) : undefined
    problems.require(place !== undefined && place.port > 0, path, 'must be an address such as 10.0.0.1:7946')
  },
  incarnation: (value, path, problems) => problems.count(value, path, 1, MAX_INCARNATION - 1),
}

const ofOne: Check = (_value, path, problems) =>
  problems.require(false, path, 'is for one member, and founders are many')

export const formChecks: Checks<NodeOptions> = { ...commonChecks, name: ofOne, address: ofOne, incarnation: ofOne }

/** What a member may be called, as in production. */
export function checkName(value: unknown, path: string, problems: OptionProblems): boolean {
  return (
    problems.text(value, path, 1, MAX_NAME_BYTES) &&
    problems.require(!value.includes('/'), path, 'must not contain a /')
  )
}

/** Notes everything that is wrong with some options. What is `undefined` counts as left out. */
export function checkGroup<Options extends object>(
  options: unknown,
  checks: Checks<Options>,
  problems: OptionProblems,
  path = '',
): void {
  const all = problems.group(options, path || 'options')
  if (!all) return
  const within = path && `${path}.`
  for (const [name, value] of Object.entries(all))
    if (!Object.hasOwn(checks, name)) problems.names({ [name]: value }, checks, within)
    else if (value !== undefined) checks[name as keyof Options](value, `${within}${name}`, problems)
}

/** Throws {@link SimulatorError} `BAD_OPTION` with everything that is wrong. */
export function refuse({ all }: OptionProblems): void {
  if (all.length > 0)
    throw new SimulatorError('BAD_OPTION', all.map(({ path, message }) => `${path}: ${message}`).join('; '))
}

/** Both. */
export function demandOptions<Options extends object>(options: Options, checks: Checks<Options>): void {
  const problems = new OptionProblems()
  checkGroup(options, checks, problems)
  refuse(problems)
}
