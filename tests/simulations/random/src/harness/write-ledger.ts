/**
 * Records the writes and deletions of every process, and judges each leave by them, in both directions. A write is safe
 * once a peer or a save has it (docs/reference/delivery.md, "Handing over the store").
 */
import { type HearsayNode, register } from '@hearsay/node'
import type { DiskFault, Host, World } from '@hearsay/simulator'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import type { Journal } from './journal.ts'
import { savedKeys } from './saved-keys.ts'

export const SAFETY_INVARIANTS = ['safe-leave', 'quiet-leave', 'propagation', 'save-reported'] as const
export type SafetyInvariant = (typeof SAFETY_INVARIANTS)[number]

export interface Writer {
  readonly label: string
  readonly host: Host
  readonly dataDir: string | undefined
  /** The codes of the warnings that it has logged. */
  readonly warnings: readonly string[]
  readonly node: Pick<HearsayNode, 'name' | 'kv'> & {
    member(name: string): { readonly status: string } | undefined
    leave(): Promise<void>
    problems?: HearsayNode['problems']
  }
}

export interface Write {
  readonly key: string
  readonly writer: Writer
  readonly atMs: number
  readonly isDeletion: boolean
}

interface Life {
  /** An `exited` process has ended without a leave. A `silent` one runs, and nothing reaches it. */
  state: 'running' | 'leaving' | 'left' | 'exited' | 'silent'
  readonly startedAtMs: number
  endedAtMs: number
}

/** Whether a member lists another as alive or suspect. */
export const lists = ({ node }: Writer, other: Writer): boolean =>
  ['alive', 'suspect'].includes(node.member(other.node.name)?.status ?? 'unknown')

/** Whether a member's store reflects a write. Each key is set once, and deleted at most once. */
export const reflects = ({ node }: Pick<Writer, 'node'>, { key, isDeletion }: Write): boolean =>
  (node.kv.get(key) === undefined) === isDeletion

export const described = ({ key, isDeletion }: Write): string => `the ${isDeletion ? 'deletion' : 'write'} of ${key}`

export class WriteLedger {
  /** The latest acknowledged write or deletion of each key. */
  readonly latest = new Map<string, Write>()
  readonly #lives = new Map<Writer, Life>()
  readonly #diskFailedAtMs = new Map<Host, number>()
  readonly #world: World
  readonly #journal: Journal<SafetyInvariant>

  constructor(world: World, journal: Journal<SafetyInvariant>) {
    this.#world = world
    this.#journal = journal
  }

  started(writer: Writer): void {
    this.#lives.set(writer, { state: 'running', startedAtMs: this.#world.now, endedAtMs: Infinity })
  }

  ended(writer: Writer, state: 'left' | 'exited' | 'silent'): void {
    Object.assign(this.#lives.get(writer)!, { state, endedAtMs: this.#world.now })
  }

  failDisk({ label, host }: Writer, fault: DiskFault): void {
    this.#journal.trace(`the disk of ${label} is ${fault}`)
    this.#journal.count(`disk: ${fault}`)
    this.#diskFailedAtMs.set(host, this.#world.now)
    host.failDisk(fault)
  }

  async set(writer: Writer, key: string, value: unknown = key): Promise<void> {
    await writer.node.kv.update(key, register<unknown>(), (held) => held.set(value))
    this.latest.set(key, { key, writer, atMs: this.#world.now, isDeletion: false })
  }

  async delete(writer: Writer, key: string): Promise<void> {
    await writer.node.kv.delete(key)
    this.#journal.count('store deletions')
    this.latest.set(key, { key, writer, atMs: this.#world.now, isDeletion: true })
  }

  /** Returns the other processes in a state that ran together with a member. */
  peers(writer: Writer, ...states: Life['state'][]): Writer[] {
    const { startedAtMs } = this.#lives.get(writer)!
    return [...this.#lives].flatMap(([peer, { state, endedAtMs }]) =>
      peer !== writer && endedAtMs >= startedAtMs && states.includes(state) ? [peer] : [],
    )
  }

  /** Returns the peers that have exited, unless a process has started since and so replaced them. */
  exitedPeers(writer: Writer): Writer[] {
    return this.#unreplaced(writer, 'exited')
  }

  #unreplaced(writer: Writer, ...states: Life['state'][]): Writer[] {
    const lastStartMs = Math.max(...[...this.#lives.values()].map(({ startedAtMs }) => startedAtMs))
    return this.peers(writer, ...states).filter((peer) => this.#lives.get(peer)!.endedAtMs >= lastStartMs)
  }

  /** Whether other members are meant to have the writes of a member that has no running peer. */
  writesForOthers(writer: Writer): boolean {
    const savers = this.#unreplaced(writer, 'leaving', 'left').filter(({ dataDir }) => dataDir !== undefined)
    return this.peers(writer, 'silent').length + this.exitedPeers(writer).length + savers.length > 0
  }

  /** Makes a member leave, and checks the outcome. The caller must advance time meanwhile. */
  async leave(writer: Writer): Promise<{ readonly isRejected: boolean; readonly tookMs: number }> {
    const { label, dataDir } = writer
    const journal = this.#journal
    const startedAtMs = journal.now
    const forOthers = this.writesForOthers(writer)
    this.#lives.get(writer)!.state = 'leaving'
    const isRejected = await losesWrites(writer.node.leave())
    const tookMs = journal.now - startedAtMs
    this.ended(writer, 'left')
    const hasRunningPeer = this.peers(writer, 'running').length > 0
    const own = [...this.latest.values()].filter((write) => write.writer === writer)
    if (isRejected) {
      journal.count('leaves that reject')
      const mayReject = !hasRunningPeer && (dataDir !== undefined || forOthers)
      const { unsaved, doubtful } = await this.#readSave(writer, own)
      const isAtStake = unsaved.length + doubtful.length > 0
      journal.require(isAtStake && mayReject, 'quiet-leave', () => {
        const reason = hasRunningPeer
          ? 'a peer keeps running'
          : 'each of its peers has left without a dataDir, or was replaced'
        return `the leave of ${label} rejects, although ${isAtStake ? reason : 'it has no unsaved write'}`
      })
      return { isRejected, tookMs }
    }
    const unshared = own.filter((write) => !this.#hasReachedPeer(write))
    const [lost] = (await this.#readSave(writer, unshared)).unsaved
    if (lost === undefined) return { isRejected, tookMs }
    const what = `the leave of ${label} resolves, and no peer and no save has ${described(lost)}`
    if (dataDir !== undefined) journal.violate('safe-leave', `${what} (disk: ${writer.host.diskFault ?? 'healthy'})`)
    else if (hasRunningPeer || forOthers) journal.violate('safe-leave', what)
    else journal.count('quiet leaves of a last member')
    return { isRejected, tookMs }
  }

  /** The store of a process that has ended still shows what it had at that time. */
  #hasReachedPeer(write: Write): boolean {
    return [...this.#lives].some(
      ([peer, { endedAtMs }]) => peer !== write.writer && endedAtMs > write.atMs && reflects(peer, write),
    )
  }

  /** A deletion is `doubtful` if the disk failed after it, because the key may be absent without ever being saved. */
  async #readSave({ host, dataDir }: Writer, writes: Write[]): Promise<{ unsaved: Write[]; doubtful: Write[] }> {
    if (dataDir === undefined || writes.length === 0) return { unsaved: writes, doubtful: [] }
    const keys = writes.map(({ key }) => key)
    const saved = await savedKeys(this.#world, host, dataDir, keys)
    const failedAtMs = host.diskFault ? this.#diskFailedAtMs.get(host)! : Infinity
    this.#journal.count('saves read back')
    return {
      unsaved: writes.filter(({ key, isDeletion, atMs }) => saved.has(key) === isDeletion || atMs > failedAtMs),
      doubtful: writes.filter(({ isDeletion }) => isDeletion && host.diskFault !== undefined),
    }
  }
}
