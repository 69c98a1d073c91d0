/** A job whose seed may be outdated. It reports success exactly if its write or deletion has reached the service. */
import type * as today from '@hearsay/node'
import { createNode, type HearsayNode, type NodeOptions, register } from '@hearsay/node'
import type { Host, World } from '@hearsay/simulator'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import type { JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import type { Ledger } from './ledger.ts'

const KEY = 'stranded job'
/** How long the job waits for `whenPropagated`. Under `gossip`, it asks ten members for their states in turn. */
const WAIT_MS = 10_000

interface Service {
  readonly ledger: Pick<Ledger, 'count' | 'violate'>
  readonly replication: NodeOptions['replication']
  serving(): readonly { readonly host: Host; readonly node: Pick<HearsayNode, 'kv'> }[]
  newHost(): Host
}

/** Returns the result of a seed's run, with that of a job beside one to five members of the release added. */
export async function withJobBesideRelease(result: JournalResult, seed: number): Promise<JournalResult> {
  const released = await importReleased<typeof today>(RELEASE, 'node')
  const simulation = new Simulation(seed)
  const { hosts, world } = simulation
  const random = world.random('released service')
  const replication = pick(random, ['direct', 'gossip'] as const)
  const members: { host: Host; node: HearsayNode }[] = []
  for (let count = pick(random, [1, 2, 5]); count > 0; count--) {
    const host = hosts.add()
    const join = members.slice(0, 1).map(({ node }) => node.address)
    const options = { name: `released-${count}`, join, replication, logger: false as const, ...host.spawn().options }
    members.push({ host, node: await simulation.finish(released.createNode(options)) })
  }
  const violations = [...result.violations]
  const counts = { ...result.counts }
  const ledger: Service['ledger'] = {
    count: (what) => void Object.assign(counts, { [`beside the release, ${what}`]: 1 }),
    violate: (checker, what) =>
      void violations.push({ checker, atMs: 0, node: undefined, what: `beside the release, ${what}` }),
  }
  const service = { ledger, replication, serving: () => members, newHost: () => hosts.add() }
  await simulation.finish(runStrandedJob(world, service, released.register), 300_000)
  return { ...result, violations, counts }
}

/** `serviceType` is the `register` of the service's version, whose store refuses that of another. */
export async function runStrandedJob(world: World, service: Service, serviceType = register): Promise<void> {
  const { ledger, replication } = service
  const random = world.random('stranded job')
  const kind = pick(random, ['none', 'none', 'none', 'current', 'outdated', 'unresolvable'] as const)
  if (kind === 'none') return
  ledger.count(`last job's seed: ${kind}`)
  const current = pick(random, service.serving()).host.address
  const seeds = { current, outdated: service.newHost().address, unresolvable: 'dns+gone.internal:7946' }
  const isDeletion = random() < 0.5
  const write = isDeletion ? 'deletion' : 'write'
  ledger.count(`last job's change: ${write}`)
  if (isDeletion) {
    const { kv } = service.serving()[0]!.node
    await kv.update(KEY, serviceType, (held) => held.set(1))
    await Promise.race([kv.whenPropagated(KEY), sleep(world, WAIT_MS)])
  }
  const process = service.newHost().spawn()
  const job = await createNode({ name: 'job', join: [seeds[kind]], replication, logger: false, ...process.options })
  await (isDeletion ? job.kv.delete(KEY) : job.kv.update(KEY, register, (held) => held.set(1)))
  const isPropagated = await Promise.race([
    job.kv.whenPropagated(KEY).then(
      () => true,
      () => false,
    ),
    sleep(world, WAIT_MS).then(() => false),
  ])
  const isStored = service.serving().some(({ node }) => (node.kv.get(KEY) === undefined) === isDeletion)
  const isLost = await losesWrites(job.leave())
  process.crash()
  if (!isStored && (isPropagated || !isLost))
    ledger.violate('no-loss', `a job whose seed is ${kind} lost its ${write} silently`)
  if (kind === 'current' && (!isPropagated || isLost))
    ledger.violate('no-failed-call', `the ${write} of a job was not confirmed`)
}
