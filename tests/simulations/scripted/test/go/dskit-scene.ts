/** Whole nodes on virtual time, beside plain stores that stand in for dskit members: low incarnations, no rejoins. */
import { KvStore, type ValueType } from '@hearsay/kv'
import { encodeZoneMeta, Memberlist, mimir, ZoneRole, ZoneRouting } from '@hearsay/membership'
import { createNode, type NodeOptions } from '@hearsay/node'
import { PartitionRing, partitionRingDesc, Ring, ringDesc } from '@hearsay/ring'
import { replicaDesc } from '@hearsay/ring/internal'
import { PARTITIONS, type Placement, RING } from '@hearsay/test-kit/go/dskit-situations.ts'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'

export const seeds = upTo(3).map((at) => `10.0.1.${at + 1}:7946`)
export const generation = (prefix: string) => upTo(3).map((at) => `${prefix}-${at}`)
export const namesIn = ({ kv }: { kv: KvStore }) => kv.get(RING, ringDesc)?.names() ?? []

export class Scene extends Cluster {
  /** Starts a dskit member that is in no ring. `rings` replaces its ring types. */
  async member(
    name: string,
    address: string,
    join: string[],
    routing?: Placement['routing'],
    rings?: readonly ValueType<unknown>[],
  ) {
    const process = this.hosts.at(address).spawn()
    const { system } = process.options
    const kv = new KvStore({ types: [...(rings ?? [ringDesc, partitionRingDesc]), replicaDesc], system })
    const tuning = { ...mimir, rejoin: { ...mimir.rejoin, intervalMs: 0 } }
    const place = routing && { zone: routing.zone, role: ZoneRole[routing.role] }
    const zone = place && { routing: new ZoneRouting(place), meta: encodeZoneMeta(place) }
    // Like dskit, it joins in a single push/pull.
    const options = { name, tuning, policy: { confirmedJoin: false }, initialIncarnation: 1, logger: false } as const
    const memberlist = new Memberlist({ ...options, ...zone, ...process.options })
    await this.finish(memberlist.use(kv.delegate()).start())
    if (join.length > 0) await this.finish(memberlist.join(join).then(() => kv.idle()))
    return {
      kv,
      process,
      memberlist,
      system,
      get parts() {
        return new PartitionRing({ key: PARTITIONS, store: kv, system })
      },
    }
  }

  async server(id: string, address: string, join: string[], name = id) {
    const member = await this.member(name, address, join)
    const ring = new Ring({ key: RING, store: member.kv, instance: { id, address }, system: member.system })
    await this.finish(ring.join({ tokens: 4 }))
    return { ...member, ring }
  }

  async servers(prefix: string, memberPrefix = prefix) {
    const all = []
    for (const [at, id] of generation(prefix).entries())
      all.push(await this.server(id, seeds[at]!, seeds.slice(0, at), `${memberPrefix}-${at}`))
    return all
  }

  async ours(at: number, options: NodeOptions = {}) {
    const process = this.hosts.at(hostAddress(at)).spawn()
    // These counters identify dskit's transport.
    Object.assign(process.options.transport, { carriedPackets: { sent() {}, received() {} } })
    const warnings: unknown[] = []
    const messages: string[] = []
    const warn = (message: string, fields?: Record<string, unknown>) => {
      messages.push(message)
      warnings.push(fields?.code)
    }
    const logger = warningLogger(warn)
    const settings = { name: `ours-${at}`, profile: 'mimir', join: seeds, dataDir: '/data', logger } as const
    const node = await this.finish(createNode({ ...settings, ...process.options, ...options }))
    return { node, kv: node.kv, process, warnings, messages }
  }
}
