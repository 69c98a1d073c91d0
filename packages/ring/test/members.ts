/** Members with a real memberlist, messaging and store, on virtual time. */
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { MemberRings, type MemberRingsOptions } from '../src/api/member-rings.ts'
import type { Ring } from '../src/api/ring.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'

export interface MemberSettings extends Pick<MemberRingsOptions, 'tokenStore'> {
  /** The name of the member's host. Default: a host of its own. */
  readonly host?: string
  /** Whether the member starts without joining the others. */
  readonly isAlone?: boolean
  readonly node?: Partial<NonNullable<MemberRingsOptions['node']>>
}

export class Members extends Simulation {
  readonly warnings: string[] = []
  readonly logger = codeLogger(this.warnings)
  #seed: string | undefined

  /** The unconnected parts of a member that has not started. */
  parts(name: string, host = name) {
    const process = this.hosts.named(host).spawn()
    const { system, transport } = process.options
    // As on a memory network, a kept instance needs no data directory.
    Object.assign(transport, { isInProcess: true })
    const memberlist = new Memberlist({ ...process.options, name, logger: false })
    return { process, system, memberlist, store: new KvStore({ system, logger: false }) }
  }

  /** A store in the role of etcd. */
  externalStore(): KvStore {
    return new KvStore({ types: [ringDesc], system: this.hosts.add().spawn().options.system, logger: false })
  }

  /** Starts a memberlist, and joins the first one. */
  async join(memberlist: Memberlist): Promise<void> {
    await this.finish(memberlist.start())
    if (this.#seed) await this.finish(memberlist.join([this.#seed]))
    this.#seed ??= memberlist.address
  }

  async start(name: string, { host, isAlone, node, tokenStore }: MemberSettings = {}) {
    const { process, ...parts } = this.parts(name, host)
    const { memberlist, store, system } = parts
    const messaging = new Messaging(memberlist, { system })
    const replication = replicate(store, { memberlist, messaging })
    if (node) store.declare(ringDesc)
    const usual = { followsMimir: false, allowForeignCodecs: true, hasRandomName: false, tokensFile: () => undefined }
    const settings = { tokenStore, node: node && { ...usual, ringStore: store, ...node } }
    const rings = new MemberRings({ ...parts, ...settings, messaging, logger: this.logger })
    await (isAlone ? this.finish(memberlist.start()) : this.join(memberlist))
    await this.finish(replication.ready())
    return { ...parts, process, messaging, replication, rings }
  }
}

export const working = (ring: Ring): string[] => ring.working().map(({ id }) => id)
export const listed = (ring: Ring): string[] => ring.instances().map(({ id }) => id)

/** A token store that holds these tokens, and ignores saves. */
export const savedTokens = (tokens: Iterable<number>) => ({
  load: async () => Uint32Array.from(tokens),
  save: async () => {},
  remove: async () => {},
})
