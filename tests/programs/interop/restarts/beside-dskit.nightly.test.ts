// Goal: through restarts, replacements and splits, hearsay is no worse than a dskit member in its place, and reconnects
// by itself. Method: real dskit processes with their default timers, in a network of namespaces for each run.
import { mkdtempSync, rmSync } from 'node:fs'
import { setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { mimir } from '@hearsay/membership'
import { PartitionState } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import {
  HOST_COUNT,
  type Member,
  PARTITIONS,
  type Placement,
  RING,
  type Server,
  type Stage,
  Steps,
  shortfalls,
  situations,
} from '@hearsay/test-kit/go/dskit-situations.ts'
import type { GoPeer } from '@hearsay/test-kit/go/go-peer.ts'
import { onLinks } from '@hearsay/test-kit/namespaces/faults.ts'
import { memberPort, Network } from '@hearsay/test-kit/namespaces/network.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { it } from 'vitest'
import { NodeProcess } from '../src/nodes/node-process.ts'

/** dskit's defaults, in place of the generous timeouts of the other interop tests. */
const goTimeouts = Object.fromEntries(
  Object.entries(DskitPeer.flags()).flatMap(([flag, value]) =>
    /(writer|dial|write|stream)-timeout$/.test(flag) ? [[flag.replace('memberlist.', ''), value]] : [],
  ),
)
const ourTimeouts = {
  tuning: mimir,
  tcp: { acquireWriterTimeoutMs: undefined, packetDialTimeoutMs: undefined, packetWriteTimeoutMs: undefined },
}

class RealStage implements Stage {
  readonly wait = sleep
  readonly now = () => performance.now()
  readonly #network: Network
  readonly #folder = mkdtempSync(join(tmpdir(), 'hearsay-restarts-'))
  readonly #processes: GoPeer[] = []

  constructor(network: Network) {
    this.#network = network
  }

  async dskit({ name, host, seeds, routing }: Placement): Promise<Server> {
    const zone = routing && {
      'zone-aware-routing.enabled': true,
      'zone-aware-routing.instance-availability-zone': routing.zone,
      'zone-aware-routing.role': routing.role,
    }
    const peer = await DskitPeer.start(name, { ...goTimeouts, ...zone }, { network: this.#network, port: host })
    let isIngester = false
    const member = this.#member(peer, async () => {
      if (isIngester) await peer.giveUp()
      await peer.stop()
    })
    // dskit retries the join at its start.
    for (const seed of this.#addresses(seeds)) await waitFor(`${name} joins`, () => peer.join(seed).catch(() => false))
    return {
      ...member,
      async ingest(instance, partition, heartbeatPeriod) {
        isIngester = true
        await peer.ask('takePart', { key: RING, instance, port: 9000 + host, count: 4, heartbeatPeriod })
        await peer.ownPartition(PARTITIONS, instance, partition, 1)
      },
      register: (id) => peer.register(RING, id, []),
      async retire(partition) {
        await peer.ask('setReadOnly')
        await peer.editPartitions(PARTITIONS, { partition, state: 'Inactive' })
      },
      async instance(id) {
        type Ring = { ingesters: Record<string, { tokens: number[]; read_only?: boolean }> }
        const { tokens, read_only } = ((await peer.value(RING, 'ringDesc')) as Ring).ingesters[id]!
        return { tokens: tokens.join(), isReadOnly: read_only === true }
      },
      async isInactive(partition) {
        type Ring = { partitions: Record<number, { state: number }> }
        const { partitions } = (await peer.value(PARTITIONS, 'partitionRingDesc')) as Ring
        return partitions[partition]?.state === PartitionState.Inactive
      },
    }
  }

  async hearsay({ name, host, seeds, routing }: Placement): Promise<Member> {
    const options = { join: this.#addresses(seeds), dataDir: join(this.#folder, `${host}`), zoneAwareRouting: routing }
    const place = { network: this.#network, port: host }
    const node = await NodeProcess.start(name, 'today', { profile: 'mimir', ...ourTimeouts, ...options }, place)
    return this.#member(node, () => node.leave())
  }

  async split(hosts: readonly number[], ms: number, meanwhile: () => Promise<void>): Promise<void> {
    const all = Array.from({ length: HOST_COUNT }, (_, host) => host)
    const links = all.flatMap((from) => all.map((to) => ({ from, to })))
    const crossing = links.filter(({ from, to }) => hosts.includes(from) !== hosts.includes(to))
    await this.#network.faults.set(onLinks(crossing, 100))
    await Promise.all([sleep(ms), meanwhile()])
    await this.#network.faults.heal()
  }

  warnings(): string[] {
    return this.#processes.flatMap((each) => each.complaints()).flatMap((line) => /HEARSAY_\w+/.exec(line) ?? [])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.map((each) => each.kill()))
    await this.#network[Symbol.asyncDispose]()
    rmSync(this.#folder, { recursive: true })
  }

  #addresses(hosts: readonly number[]): string[] {
    return hosts.map((host) => `${this.#network.host(host)}:${memberPort}`)
  }

  #member(peer: DskitPeer | NodeProcess, leave: () => Promise<void>): Member {
    this.#processes.push(peer)
    return {
      instanceIds: async () => Object.keys((await peer.ring(RING)) ?? {}),
      stop: () => leave().then(() => peer.kill()),
      kill: () => peer.kill(),
      async pause(ms) {
        process.kill(peer.pid, 'SIGSTOP')
        await sleep(ms)
        process.kill(peer.pid, 'SIGCONT')
      },
    }
  }
}

// Each network has an exit listener.
process.setMaxListeners(process.getMaxListeners() + 2 * situations.length)

// The members inherit this. Their timeouts of two seconds must hold beside other suites.
setPriority(-10)

/** Time between the starts of situations, so that their processes do not all load at once. The long ones go first. */
const STAGGER_MS = 5000
const ordered = [...situations].sort((a, b) => Number(b.isLong ?? false) - Number(a.isLong ?? false))

for (const [at, situation] of ordered.entries())
  it.concurrent(situation.title, async ({ expect }) => {
    await sleep(at * STAGGER_MS)
    await using stage = new RealStage(await Network.make(`ours${at}`, HOST_COUNT))
    await using control = new RealStage(await Network.make(`dskit${at}`, HOST_COUNT))
    const runs = [situation.run(new Steps(stage, 'hearsay')), situation.run(new Steps(control, 'dskit'))] as const
    // A run that outlived its stage would leave processes behind.
    await Promise.allSettled(runs)
    const [hearsay, dskit] = await Promise.all(runs)
    console.log(situation.title, { hearsay, dskit, warnings: [...new Set(stage.warnings())] })
    expect(shortfalls(situation, stage, hearsay, dskit)).toEqual([])
  })
