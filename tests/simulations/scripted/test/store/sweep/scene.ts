/** The members of one case of the sweep, and the ledger that reads what outlives the writer. */
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { createNode } from '@hearsay/node'
import { DataDir } from '@hearsay/persistence'
import type { Host, HostProcess } from '@hearsay/simulator'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { maximum, writeBaseline } from './writes.ts'

export const KINDS = ['a node', 'a gossiping node', 'a composed member', 'a composed member without messaging'] as const
export type Kind = (typeof KINDS)[number]

export interface Settings {
  /** The names of the seeds. A name that no member has is an address at which nothing listens. */
  readonly seeds?: readonly string[]
  readonly hasDataDir?: boolean
}

export interface Member {
  readonly name: string
  readonly host: Host
  readonly process: HostProcess
  readonly kv: KvStore
  readonly hasDataDir: boolean
  /** Only a composed member has parts. */
  readonly parts?: { memberlist: Memberlist; messaging: Messaging | undefined; dataDir: DataDir | undefined }
  leave(options?: { timeoutMs: number }): Promise<unknown>
  close(): Promise<unknown>
  statusOf(name: string): string | undefined
}

export const PATH = '/data'
const types = [maximum]

export class Scene extends Simulation {
  readonly #kind: Kind
  readonly #members = new Map<string, Member>()

  constructor(kind: Kind) {
    super()
    this.#kind = kind
  }

  member(name: string): Member {
    return this.#members.get(name)!
  }

  addressesOf(names: readonly string[] = []): string[] {
    return names.map((name) => this.hosts.named(name).address)
  }

  /** Creates a composed member without starting it. */
  compose(name: string, { hasDataDir = false }: Settings = {}): Member {
    const host = this.hosts.named(name)
    const process = host.spawn()
    const common = { system: process.options.system, logger: false } as const
    const memberlist = new Memberlist({ name, logger: false, ...process.options })
    const messaging = this.#kind === 'a composed member' ? new Messaging(memberlist) : undefined
    const kv = new KvStore({ ...common, types })
    const dataDir = hasDataDir ? new DataDir({ ...common, path: PATH, name, store: kv }) : undefined
    replicate(kv, { memberlist })
    return this.#add({ name, host, process, kv, hasDataDir, parts: { memberlist, messaging, dataDir } }, memberlist)
  }

  async start(name: string, settings: Settings = {}): Promise<Member> {
    const join = this.addressesOf(settings.seeds)
    if (this.#kind.includes('composed')) {
      const member = this.compose(name, settings)
      await this.finish(member.parts!.memberlist.start({ join }))
      return member
    }
    const { hasDataDir = false } = settings
    const host = this.hosts.named(name)
    const process = host.spawn()
    const replication = this.#kind === 'a node' ? 'direct' : 'gossip'
    const options = { name, join, replication, values: types, logger: false, ...process.options } as const
    const node = await this.finish(createNode({ ...options, dataDir: hasDataDir ? PATH : undefined }))
    return this.#add({ name, host, process, kv: node.kv, hasDataDir }, node)
  }

  /** Starts the first member, which has the baseline. */
  async found(name: string, settings?: Settings): Promise<Member> {
    const member = await this.start(name, settings)
    await this.finish(writeBaseline(member.kv))
    // Later writes must have later timestamps.
    await this.wait(10)
    return member
  }

  untilDead(observer: Member, name: string): Promise<void> {
    return this.until(() => observer.statusOf(name) === 'dead', 60_000)
  }

  /**
   * Kills the writer, ends every fault, and starts each stopped member that has a directory again. Returns the stores
   * of all who then run.
   */
  async survivors(writer: Member): Promise<KvStore[]> {
    writer.process.crash()
    this.network.heal()
    const all = [...this.#members.values()]
    for (const { host } of all) {
      host.repairDisk()
      for (const other of all) host.allow(other.host.address)
    }
    const running = all.filter(({ process, kv }) => process.state === 'running' && !kv.closing.aborted)
    for (const member of all.filter((each) => each.hasDataDir && !running.includes(each))) {
      member.process.crash()
      running.push(await this.start(member.name, { hasDataDir: true, seeds: running.map(({ name }) => name) }))
    }
    await this.wait(1000)
    for (const { kv } of running) kv.useHints()
    return running.map(({ kv }) => kv)
  }

  #add(
    member: Omit<Member, 'leave' | 'close' | 'statusOf'>,
    api: Pick<Member, 'leave' | 'close'> & { member(name: string): { status: string } | undefined },
  ): Member {
    const added: Member = {
      ...member,
      leave: (options) => api.leave(options),
      close: () => api.close(),
      statusOf: (name) => api.member(name)?.status,
    }
    this.#members.set(member.name, added)
    return added
  }
}
