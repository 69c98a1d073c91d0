/** The base of the scenarios: a cluster, seeded choices, and a log of what applications see, which is their result. */
import { KvStore, type KvStoreOptions, replicate } from '@hearsay/kv'
import { faithful, Memberlist, type MemberlistOptions } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { pick } from '../harness/pick.ts'

/** The options with which a member behaves like a Go program. */
export const likeGo = { policy: faithful, initialIncarnation: 1 } as const

/** The counters by which membership recognizes the `tcp` transport, whose packets may use open connections. */
export const likeTcp = { carriedPackets: { sent() {}, received() {} } }

export class Scene extends Cluster {
  readonly log: unknown[][] = []
  readonly random = this.world.random('scenario')

  anyOf<const Value>(values: readonly Value[]): Value {
    return pick(this.random, values)
  }

  chance(share: number): boolean {
    return this.random() < share
  }

  note(...what: unknown[]): void {
    this.log.push([this.world.now, ...what])
  }

  /** Logs the outcome of a call. Returns a promise that never rejects. */
  track(what: string, call: Promise<unknown>): Promise<void> {
    return call.then(
      (result) => this.note(what, result),
      ({ code }) => this.note(what, code),
    )
  }

  /** Advances time until a call settles, and logs its outcome. */
  settle(what: string, call: Promise<unknown>): Promise<void> {
    return this.finish(this.track(what, call), 120_000)
  }

  /** Starts a node. The caller must advance time meanwhile. */
  node(name: string, process: HostProcess, options: NodeOptions): Promise<HearsayNode> {
    return createNode({ name, logger: this.#logger(name), ...process.options, ...options })
  }

  memberlist(name: string, process: HostProcess, options?: Partial<MemberlistOptions>): Memberlist {
    return new Memberlist({ name, logger: this.#logger(name), ...process.options, ...options })
  }

  /** Adds a replicated store to a memberlist that has not started, and messaging on request. */
  compose(memberlist: Memberlist, process: HostProcess, types: KvStoreOptions['types'], hasMessaging = false) {
    const { system } = process.options
    const messaging = hasMessaging ? new Messaging(memberlist) : undefined
    const kv = new KvStore({ system, types, logger: this.#logger(memberlist.name) })
    return { messaging, kv, replication: replicate(kv, { memberlist, messaging }) }
  }

  /** Starts a memberlist, and logs the outcome of its join. */
  async join(memberlist: Memberlist, seeds: readonly string[]): Promise<void> {
    await this.finish(memberlist.start())
    if (seeds.length === 0) return
    const joining = memberlist.join(seeds).then(() => memberlist.hasMerged)
    await this.settle(`${memberlist.name} joins`, joining)
  }

  /** Leaves out the text of a warning, so that rewording it changes no digest. */
  #logger(name: string) {
    return warningLogger((_, { code, key, member, peers } = {}) => this.note(name, code, key, member, peers))
  }
}
