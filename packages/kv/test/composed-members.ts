/** Members composed with `replicate` from a real memberlist and messaging, on virtual time. */
import { Memberlist, type MemberlistOptions } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { KvStore, type KvStoreOptions, register, replicate } from '../src/index.ts'

interface Options {
  readonly memberlist?: Partial<MemberlistOptions>
  readonly store?: KvStoreOptions
  readonly flushTimeoutMs?: number | undefined
}

export type Member = Awaited<ReturnType<ComposedMembers['spawn']>>

export class ComposedMembers extends Simulation {
  readonly #hasMessaging: boolean

  constructor(hasMessaging = true) {
    super()
    this.#hasMessaging = hasMessaging
  }

  /** Creates the parts of a member, neither connected nor started. */
  parts(name = 'a', options: Options = {}) {
    const process = this.hosts.add().spawn()
    const { system } = process.options
    const sidecar = new Sidecar()
    const warnings: string[] = []
    const logger = codeLogger(warnings)
    const transport = sidecar.wrap(process.options)
    const memberlist = new Memberlist({ name, transport, system, logger, ...options.memberlist })
    const messaging = this.#hasMessaging ? new Messaging(memberlist, { system }) : undefined
    let busyUntilMs = Number.NEGATIVE_INFINITY
    const afterIo = (run: () => void): void =>
      system.now() < busyUntilMs ? void system.arm(busyUntilMs - system.now(), run) : system.afterIo(run)
    const store = new KvStore({ system: { ...system, afterIo }, logger, ...options.store })
    /** Keeps the store from merging, as a long backlog does. The rest of the member runs as usual. */
    const delayMerges = (ms: number): void => {
      busyUntilMs = system.now() + ms
    }
    return { process, sidecar, delayMerges, warnings, memberlist, messaging, store }
  }

  /** Resolves when the member is ready. The caller must advance time meanwhile. */
  async spawn(name: string, seed?: { memberlist: Memberlist }, options: Options = {}) {
    const parts = this.parts(name, options)
    const { memberlist, messaging, store } = parts
    const replication = replicate(store, { memberlist, messaging, flushTimeoutMs: options.flushTimeoutMs })
    await memberlist.start()
    await memberlist.join(seed ? [seed.memberlist.address] : [])
    await replication.ready()
    return { ...parts, replication, keysWhenReady: store.keys().length }
  }

  start(name: string, seed?: Member, options?: Options): Promise<Member> {
    return this.finish(this.spawn(name, seed, options))
  }

  write({ store }: Member, count = 1, sizeBytes = 500): Promise<unknown[]> {
    const value = new Uint8Array(sizeBytes)
    const keys = Array.from({ length: count }, (_, index) => `k${index}`)
    return this.finish(Promise.all(keys.map((key) => store.update(key, register, (old) => old.set(value)))))
  }

  /** Ends each process as soon as its leave resolves, so that it sends nothing more. Returns the longest duration. */
  async leave(members: readonly Member[], options?: Parameters<Member['replication']['leave']>[0]): Promise<number> {
    const startedAtMs = this.world.now
    await this.finish(Promise.all(members.map((each) => each.replication.leave(options).then(each.process.crash))))
    return this.world.now - startedAtMs
  }
}
