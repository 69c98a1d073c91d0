/** A job whose seed may be outdated. It reports success exactly if its write has reached the service. */
import { createNode, register } from '@hearsay/node'
import type { World } from '@hearsay/simulator'
import { losesWrites } from '../../../../kit/simulation/leaving.ts'
import { sleep } from '../../../../kit/simulation/time.ts'
import { pick } from '../harness/pick.ts'
import type { Orchestrator } from './orchestrator.ts'

const KEY = 'stranded job'
/** How long the job waits for `whenPropagated`. Under `gossip`, it asks ten members for their states in turn. */
const WAIT_MS = 10_000

export async function runStrandedJob(world: World, service: Orchestrator): Promise<void> {
  const { ledger, replication } = service
  const random = world.random('stranded job')
  const kind = pick(random, ['none', 'none', 'none', 'current', 'outdated', 'unresolvable'] as const)
  if (kind === 'none') return
  ledger.count(`last job's seed: ${kind}`)
  const seeds = {
    current: pick(random, service.serving()).host.address,
    outdated: service.newHost().address,
    unresolvable: 'dns+gone.internal:7946',
  }
  const process = service.newHost().spawn()
  const job = await createNode({ name: 'job', join: [seeds[kind]], replication, logger: false, ...process.options })
  await job.kv.update(KEY, register, (held) => held.set(1))
  const isPropagated = await Promise.race([
    job.kv.whenPropagated(KEY).then(
      () => true,
      () => false,
    ),
    sleep(world, WAIT_MS).then(() => false),
  ])
  const isStored = service.serving().some(({ node }) => node.kv.get(KEY, register) !== undefined)
  const isLost = await losesWrites(job.leave())
  process.crash()
  if (!isStored && (isPropagated || !isLost))
    ledger.violate('no-loss', `a job with a ${kind} seed lost its write silently`)
  if (kind === 'current' && (!isPropagated || isLost))
    ledger.violate('no-failed-call', 'the write of a job was not confirmed')
}
