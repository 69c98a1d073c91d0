/**
 * A process that is bundled with the sources of a release, and takes leases as its parent tells it to. Only the
 * commands for ticks need addca39.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import {
  createLeases,
  etcdLeases,
  kubernetesLeases,
  type LeaseStore,
  postgresLeases,
  redisLeases,
} from '@hearsay/lease'
import { clock, type Target } from './holder-log.ts'

/** The period in which a process worked under a lease. */
export interface Term {
  readonly fence: number
  readonly from: number
  readonly to: number
}

async function open({ kind, host, port, kubeConfig }: Target): Promise<LeaseStore> {
  if (kind === 'PostgreSQL') {
    const { default: pg } = await import('pg')
    return postgresLeases(new pg.Pool({ host, port, user: 'postgres', database: 'postgres' }))
  }
  if (kind === 'etcd') return etcdLeases(new (await import('etcd3')).Etcd3({ hosts: `http://${host}:${port}` }))
  if (kind === 'Redis') return redisLeases(new (await import('ioredis')).Redis({ host, port }))
  const config = new (await import('@kubernetes/client-node')).KubeConfig()
  config.loadFromString(kubeConfig!)
  return kubernetesLeases(config)
}

const target = JSON.parse(process.argv[2]!) as Target
const leases = createLeases({ store: await open(target), durationMs: target.durationMs, holder: 'released' })
const holds = new Map<string, Awaited<ReturnType<typeof leases.hold>>>()

const commands = {
  async hold(name: string): Promise<number> {
    holds.set(name, await leases.hold(name))
    return holds.get(name)!.fence
  },
  isHeld: async (name: string): Promise<boolean> => holds.get(name)!.isHeld,
  release: (name: string): Promise<void> => holds.get(name)!.release(),
  /** Resolves to `free` if the lease was acquired, otherwise to the error code. */
  tryRun: (name: string): Promise<string> => leases.run(name, () => 'free', { waitMs: 0 }).catch(({ code }) => code),
  run: (name: string): Promise<Term> =>
    leases.run(name, async ({ fence }) => {
      const from = clock()
      await sleep(10)
      return { fence, from, to: clock() }
    }),
  /** Resolves to `ran`, or to the reason why the tick was skipped. */
  runTick: async (name: string, tickMs: number): Promise<string> =>
    (await leases.runOnce(name, () => {}, { tick: new Date(tickMs) })).reason ?? 'ran',
  /** Starts a job that never ends, and resolves once it is running. */
  startTick: (name: string, tickMs: number): Promise<void> =>
    new Promise((started, failed) => {
      const job = () => new Promise(() => started())
      leases.runOnce(name, job, { tick: new Date(tickMs), onCrash: 'retry' }).catch(failed)
    }),
}
export type Commands = typeof commands

process.on('disconnect', () => process.exit())
process.on('message', ({ id, command, args }: { id: number; command: keyof Commands; args: [string, number] }) =>
  (commands[command] as (name: string, tickMs: number) => Promise<unknown>)(...args).then(
    (value) => process.send!({ id, value }),
    (error) => process.send!({ id, error: String(error) }),
  ),
)
process.send!({ id: 0 })
