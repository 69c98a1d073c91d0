/**
 * Rings in etcd and Consul beside dskit, on the same servers: the time until a watcher sees a change, and the requests
 * per heartbeat.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { InstanceDesc, RingDesc, ringDesc } from '@hearsay/ring'
import { StorePeer } from '@hearsay/test-kit/go/store-peer.ts'
import runFolder from '@hearsay/test-kit/processes/run-folder.ts'
import { type RingServer, ringServers } from '@hearsay/test-kit/servers/ring-servers.ts'
import { countInConsul, countInEtcd } from './request-counts.ts'

type StoreName = keyof typeof ringServers

/** Starts `processes/ring-stores.ts` with these environment variables. */
export type StartOurs = (env: Readonly<Record<string, string>>) => {
  ask(line: string): Promise<string>
  stop(): Promise<unknown>
}

/** Samples of both sides. */
export interface Row {
  readonly item: string
  readonly dskit: readonly number[]
  readonly hearsay: readonly number[]
  /** The largest difference that is within measurement error. Default 0. */
  readonly resolution?: number
}

const RING = { instances: 30, tokens: 128 }
const HEARTBEATS = { instances: 3, periodMs: 1000, warmUpMs: 4000, measuredMs: 4000 }

/** `rateLimit`: Consul's blocking queries per second; empty for each side's default. */
async function startSides(startOurs: StartOurs, store: StoreName, address: string, rateLimit = '') {
  const settings = [`store=${store}`, `consul.hostname=${address}`, `etcd.endpoints=${address}`]
  if (rateLimit) settings.push(`consul.watch-rate-limit=${rateLimit}`)
  const go = await StorePeer.start(settings.map((setting) => `-ingester.ring.${setting}`))
  const ours = startOurs({ STORE: store, ADDRESS: address, RATE_LIMIT: rateLimit })
  return { go, ours, [Symbol.asyncDispose]: async () => void (await Promise.all([go.kill(), ours.stop()])) }
}

interface Plan {
  readonly rateLimit: string
  readonly warmUpWrites: number
  readonly rounds: number
  readonly writes: number
  readonly pauseMs: number
}

async function watchDelays(
  startOurs: StartOurs,
  store: StoreName,
  server: RingServer,
  plan: Plan,
): Promise<Omit<Row, 'item'>> {
  const instances = Array.from({ length: RING.instances }, (_, at) => {
    const tokens = crypto.getRandomValues(new Uint32Array(RING.tokens)).sort()
    return [`i${at}`, new InstanceDesc({ id: `i${at}`, addr: '127.0.0.1:9095', timestamp: 1, tokens })] as const
  })
  await server.put('collectors/delays', ringDesc.encode(RingDesc.of(instances)))
  await using sides = await startSides(startOurs, store, server.address, plan.rateLimit)
  const measure = async (writes: number, pauseMs: number) => ({
    dskit: await sides.go.measure('delays', 'i0', writes, pauseMs),
    hearsay: (await sides.ours.ask(`measure collectors/delays i0 ${writes} ${pauseMs}`)).split(' ').map(Number),
  })
  if (plan.warmUpWrites > 0) await measure(plan.warmUpWrites, 0)
  const rounds = []
  for (let round = 0; round < plan.rounds; round++) rounds.push(await measure(plan.writes, plan.pauseMs))
  return { dskit: rounds.flatMap(({ dskit }) => dskit), hearsay: rounds.flatMap(({ hearsay }) => hearsay) }
}

/** Each instance has a lifecycler and follows the ring. */
async function requestsPerHeartbeat(startOurs: StartOurs, store: StoreName, server: RingServer): Promise<Row> {
  const { instances, periodMs, warmUpMs, measuredMs } = HEARTBEATS
  const counter = store === 'etcd' ? countInEtcd(server) : await countInConsul(server)
  const measure = async (side: 'dskit' | 'hearsay'): Promise<number[]> => {
    await using sides = await startSides(startOurs, store, counter.address)
    for (let at = 0; at < instances; at++) {
      // Instances that start together would write together, and their conflicts would be counted.
      await sleep(periodMs / instances)
      if (side === 'hearsay') await sides.ours.ask(`join collectors/${side} i${at} ${periodMs}`)
      else {
        await sides.go.join(side, `i${at}`, { tokens: RING.tokens, periodMs })
        await sides.go.monitor(side, 60_000)
      }
    }
    // The window starts and ends between two heartbeats.
    await sleep(warmUpMs + periodMs / instances / 2)
    const before = await counter.read()
    await sleep(measuredMs)
    const after = await counter.read()
    if (after.writes === before.writes) throw new Error(`${side} wrote no heartbeat to ${store}`)
    return [(after.requests - before.requests) / (after.writes - before.writes)]
  }
  try {
    return {
      item: `${store}: requests per heartbeat`,
      dskit: await measure('dskit'),
      hearsay: await measure('hearsay'),
      // The ends of the window can cut off one request of each instance.
      resolution: periodMs / measuredMs,
    }
  } finally {
    counter.close()
  }
}

export async function contest(startOurs: StartOurs): Promise<readonly Row[]> {
  const removeFolders = runFolder()
  try {
    await using etcd = await ringServers.etcd()
    await using consul = await ringServers.consul()
    const unlimited = (store: StoreName): Plan => ({
      rateLimit: '0',
      warmUpWrites: store === 'etcd' ? 1000 : 200,
      rounds: 3,
      writes: 40,
      pauseMs: 5,
    })
    const limited: Plan = { rateLimit: '', warmUpWrites: 0, rounds: 1, writes: 7, pauseMs: 300 }
    const title = 'ms until a watcher sees a write'
    return [
      { item: `etcd: ${title}`, ...(await watchDelays(startOurs, 'etcd', etcd, unlimited('etcd'))) },
      {
        item: `consul, no rate limit: ${title}`,
        ...(await watchDelays(startOurs, 'consul', consul, unlimited('consul'))),
      },
      { item: `consul, defaults, burst of 7: ${title}`, ...(await watchDelays(startOurs, 'consul', consul, limited)) },
      // Counts do not depend on the load, so both servers are measured at once.
      ...(await Promise.all([
        requestsPerHeartbeat(startOurs, 'etcd', etcd),
        requestsPerHeartbeat(startOurs, 'consul', consul),
      ])),
    ]
  } finally {
    removeFolders()
  }
}
