/** Members that write initial values at every start, and restart without reaching those that have the store. */
import * as today from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { Simulation } from './simulation.ts'

type Api = typeof today

export const RESTARTS = ['the only seed restarts', 'both seeds restart', 'a DNS lookup fails'] as const

export interface InitialValuesCase {
  readonly seed: number
  readonly restart: (typeof RESTARTS)[number]
  readonly hasDataDir: boolean
  /** Has no effect if a DNS lookup fails, where it would prevent the start. */
  readonly requireJoin: boolean
  /** Whether the keys had been written and deleted before they got their values. */
  readonly wasDeleted: boolean
  /** Whether the cluster's values are written while the restarting members are down. */
  readonly isWrittenLate: boolean
}

const DNS_NAME = 'members.internal'
const INITIAL = 10
const CONFIGURED = 500
/** Longer than it takes members to contact a restarted seed, or to repeat a lookup. */
const REJOIN_MS = 180_000

const anySchema = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const

interface Member {
  readonly api: Api
  readonly node: today.HearsayNode
  readonly process: HostProcess
}

function keysOf({ api, node: { kv } }: Member) {
  return {
    plain: kv.key(api.defineKey<number>('plain')),
    expiring: kv.key(api.defineKey<number>('expiring')),
    validated: kv.key(api.defineKey('validated', { value: anySchema })),
    map: kv.key(api.defineKey('map', { type: api.lastWriterMap<number>() })),
  }
}

async function writeInitialValues(member: Member): Promise<void> {
  const { plain, expiring, validated, map } = keysOf(member)
  await plain.update((value) => value ?? INITIAL)
  await expiring.update((value) => value ?? INITIAL, { ttlMs: 3_600_000 })
  await validated.update((value) => value ?? INITIAL)
  await map.update((entries) => (entries.has('checked') ? entries : entries.set('checked', INITIAL)))
  await map.update((entries) => entries.set('repeated', entries.get('repeated') ?? INITIAL))
  await map.update((entries) => (entries.has('new') ? entries : entries.set('new', INITIAL)))
}

async function configure(member: Member, value: number): Promise<void> {
  const { map, ...others } = keysOf(member)
  for (const key of Object.values(others)) await key.set(value)
  await map.update((entries) => entries.set('checked', value).set('repeated', value))
}

/**
 * Returns a line for each value that a member has wrong at the end. `survivors` is the code of those that keep running.
 */
export async function wrongInitialValues(each: InitialValuesCase, survivors: Api = today): Promise<string[]> {
  const simulation = new Simulation(each.seed)
  const { hosts, world } = simulation
  const restarting = each.restart === 'both seeds restart' ? [hosts.add(), hosts.add()] : [hosts.add()]
  const staying = [hosts.add(), hosts.add()]
  const usesDns = each.restart === 'a DNS lookup fails'
  const resolveTo = (found: readonly Host[]): unknown =>
    world.names.set(
      DNS_NAME,
      found.map(({ address }) => address.split(':')[0]!),
    )
  const start = async (host: Host, api: Api, requireJoin = false): Promise<Member> => {
    const process = host.spawn()
    const join = usesDns ? [`dns+${DNS_NAME}:7946`] : restarting.map(({ address }) => address)
    const dataDir = each.hasDataDir ? '/data' : undefined
    const options = { name: `at-${host.address}`, join, requireJoin, dataDir, logger: false as const }
    return { api, process, node: await simulation.finish(api.createNode({ ...options, ...process.options })) }
  }

  resolveTo([...restarting, ...staying])
  const first: Member[] = []
  for (const host of restarting) first.push(await start(host, today))
  const members: Member[] = []
  for (const host of staying) members.push(await start(host, survivors))
  const writer = members[0]!
  if (each.wasDeleted) {
    await simulation.finish(configure(writer, 1))
    await simulation.finish(Promise.all(Object.values(keysOf(writer)).map((key) => key.delete())))
    await simulation.wait(1000)
  }
  if (!each.isWrittenLate) await simulation.finish(configure(writer, CONFIGURED))
  await simulation.wait(1000)
  for (const { node, process } of first) {
    await simulation.finish(node.leave())
    process.crash()
  }
  if (each.isWrittenLate) await simulation.finish(configure(writer, CONFIGURED))
  await simulation.wait(1000)

  resolveTo([])
  for (const host of restarting) {
    const member = await start(host, today, each.requireJoin && !usesDns)
    for (let run = 0; run < 2; run++) await simulation.finish(writeInitialValues(member))
    members.push(member)
  }
  resolveTo([...restarting, ...staying])
  const hasMerged = (member: Member): boolean =>
    member.node.members().filter(({ status }) => status === 'alive').length === members.length
  await simulation.until(() => members.every(hasMerged), REJOIN_MS)
  await simulation.wait(5000)

  return members.flatMap((member) => {
    const { plain, expiring, validated, map } = keysOf(member)
    const values = { plain: plain.get(), expiring: expiring.get(), validated: validated.get() }
    const { checked, repeated, new: added } = Object.fromEntries(map.get())
    const wrong = Object.entries({ ...values, checked, repeated }).filter(([, value]) => value !== CONFIGURED)
    // An initial value also loses to a deletion that its writer had not received.
    if (added !== INITIAL && !each.wasDeleted) wrong.push(['new', added])
    member.process.crash()
    return wrong.map(([name, value]) => `${member.node.name} has ${value} as ${name}`)
  })
}

/** For each kind of restart, cases that have every option on and off. */
export const INITIAL_VALUES_CASES: readonly InitialValuesCase[] = RESTARTS.flatMap((restart) => [
  { seed: 1, restart, hasDataDir: false, requireJoin: true, wasDeleted: false, isWrittenLate: false },
  { seed: 2, restart, hasDataDir: true, requireJoin: false, wasDeleted: true, isWrittenLate: true },
])
