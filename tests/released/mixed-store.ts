/** A replicated store whose instances and callers are of today or of the release, with a ledger of acknowledged writes. */
import * as today from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'

const CALL_INTERVAL_MS = 100
// Virtual time would run on while a module loads.
const released = await importReleased<typeof today>(RELEASE, 'node')

export type Version = typeof RELEASE | 'today'
export type StoreMember = Awaited<ReturnType<MixedStore['open']>>

export interface InstanceOptions {
  readonly onDisk?: boolean
  readonly hasHooks?: boolean
  /** Only today's instances take it. */
  readonly mayFound?: boolean | undefined
}

/** The errors of some calls, and the keys that a read lacked after their write was acknowledged. */
export interface Calls {
  readonly errors: string[]
  readonly stale: string[]
}

export class MixedStore extends Simulation {
  /** Each key is written once, so that no later write hides a lost one. */
  readonly ledger: string[] = []
  /** The storage of each name's latest process. */
  readonly data = new Map<string, Set<string>>()
  /** How long each call of `write` takes. */
  writeMs = 0
  /** The number of instances in the largest move that a call of `write` has seen on a member of today. */
  largestMove = 0
  /** The members whose writes an instance of today has taken during a slow move of several instances. */
  readonly writersInLargeMoves = new Set<string>()
  readonly #running = new Set<string>()
  #keyCount = 0

  /** Starts a member, whose default seeds are running ones. The caller must advance time meanwhile. */
  async open(name: string, version: Version, onDisk = false, seeds?: readonly string[]) {
    const hearsay = version === 'today' ? today : released
    const process = this.hosts.named(name).spawn()
    const join = (seeds ?? [...this.#running].slice(0, 2)).map((seed) => this.hosts.named(seed).address)
    const options = { name, join, logger: false as const, ...(onDisk && { dataDir: '/data' }) }
    const node = await hearsay.createNode({ ...process.options, ...options })
    const ring = node.ring(hearsay.defineRing('store', { replicationFactor: 3 }))
    const requests = { put: hearsay.defineRequest<string>('put'), has: hearsay.defineRequest<string, boolean>('has') }
    this.#running.add(name)
    return { name, version, node, ring, process, ...requests }
  }

  /** Makes a member an instance. The caller must advance time meanwhile. */
  async join(member: StoreMember, { onDisk = false, hasHooks = true, mayFound }: InstanceOptions = {}): Promise<void> {
    const { name, version, node, ring, put, has } = member
    if (!onDisk) this.data.delete(name)
    const keys = this.data.getOrInsert(name, new Set())
    const moverCount = (): number => ring.moveMetrics()?.status?.move?.instances?.length ?? 0
    node.rpc(put).handle((key, { from }) => {
      if (this.writeMs > 0 && moverCount() > 1) this.writersInLargeMoves.add(from)
      keys.add(key)
    })
    node.rpc(has).handle((key) => keys.has(key))
    const handover: today.Handover<string> = {
      read: (ranges) => [...keys].filter((key) => ranges.includes(key)),
      write: async (items) => {
        this.largestMove = Math.max(this.largestMove, moverCount())
        if (this.writeMs > 0) await sleep(this.world, this.writeMs)
        for (const key of items) keys.add(key)
      },
      drop(ranges) {
        for (const key of keys) if (ranges.includes(key)) keys.delete(key)
      },
    }
    const hooks = hasHooks && { handover, ...(version === 'today' && { mayFound }) }
    await ring.join({ tokens: 16, keepOnLeave: onDisk, ...hooks })
  }

  /** Starts members, and then lets all of them join at once. The caller must advance time meanwhile. */
  async add(names: readonly string[], version: Version, options: InstanceOptions = {}): Promise<StoreMember[]> {
    const members: StoreMember[] = []
    for (const name of names) members.push(await this.open(name, version, options.onDisk))
    await Promise.all(members.map((member) => this.join(member, options)))
    return members
  }

  async stop({ name, node, process }: StoreMember): Promise<void> {
    this.#running.delete(name)
    await node.leave()
    process.crash()
  }

  crash({ name, process }: StoreMember): void {
    this.#running.delete(name)
    process.crash()
  }

  async write({ ring, put }: StoreMember): Promise<void> {
    const key = `${this.#keyCount++ * 7919}/key`
    await ring.rpc(put).quorum(key, key)
    this.ledger.push(key)
  }

  async fill(caller: StoreMember, count = 200): Promise<void> {
    await this.finish(Promise.all(Array.from({ length: count }, () => this.write(caller))))
  }

  /** Writes new keys until `until` settles, and reads the latest and a random earlier one after each. */
  async call(caller: StoreMember, until: Promise<unknown>): Promise<Calls> {
    const calls: Calls = { errors: [], stale: [] }
    const random = this.world.random(`keys of ${caller.name}`)
    const onError = (error: unknown): void => void calls.errors.push(`${caller.name}: ${error}`)
    const read = async (key: string): Promise<void> => {
      if (!(await this.#isRead(caller, key))) calls.stale.push(key)
    }
    let isDone = false
    const done = until.finally(() => (isDone = true))
    const loop = async (): Promise<void> => {
      while (!isDone) {
        await this.write(caller).catch(onError)
        const keys = [this.ledger.at(-1)!, this.ledger[Math.floor(random() * this.ledger.length)]!]
        await Promise.all(keys.map((key) => read(key).catch(onError)))
        await sleep(this.world, CALL_INTERVAL_MS)
      }
    }
    await Promise.all([done, loop()])
    return calls
  }

  /** Returns the acknowledged keys that a quorum read lacks. */
  async lostKeys(caller: StoreMember): Promise<string[]> {
    const areRead = await this.finish(Promise.all(this.ledger.map((key) => this.#isRead(caller, key))))
    return this.ledger.filter((_, at) => !areRead[at])
  }

  /** Returns the acknowledged keys that fewer than `count` of their replicas have stored. */
  keysWithFewerCopies({ ring }: StoreMember, count: number): string[] {
    const view = ring.view()
    return this.ledger.filter(
      (key) => view.preferred(key).filter(({ id }) => this.data.get(id)!.has(key)).length < count,
    )
  }

  async #isRead({ ring, has }: StoreMember, key: string): Promise<boolean> {
    return (await ring.rpc(has).quorum(key, key, { op: 'read' })).includes(true)
  }
}
