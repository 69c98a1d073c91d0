/** A member leaves with a store that its peers may lack, reject or be unable to compare, while something goes wrong. */
import { register } from '@hearsay/kv'
import type { HearsayNode, NodeOptions } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { likeGo, Scene } from './scene.ts'

const custom = { ...register, codecId: 'test.custom' }
/** More types than one comparison has room for. */
const spareTypes = upTo(300).map((index) => ({ ...register, codecId: `test.spare${index}` }))

/** Short, so that a tombstone is purged before the leave. The deletion log then corrects a peer that has the key. */
const retention = { leftIngestersTimeoutMs: 10_000, obsoleteEntriesTimeoutMs: 10_000 }

const KINDS = ['node', 'node', 'strict', 'gossip only', 'no store', 'no custom type', 'no messaging', 'go'] as const
type Kind = (typeof KINDS)[number]
/** The kinds from which the peers of one seed are drawn. */
const MIXES: readonly (readonly Kind[])[] = [
  KINDS,
  KINDS,
  ['strict'],
  ['node', 'no custom type'],
  ['no messaging', 'no messaging', 'go'],
]
const TROUBLES = [
  'none',
  'none',
  'crash',
  'all crash',
  'cut',
  'no streams',
  'reset',
  'pause',
  'leave',
  'join',
  'restart',
] as const

/** More keys than one comparison covers. */
const MANY_KEYS = 18_000

interface Peer {
  readonly name: string
  readonly kind: Kind
  readonly process: HostProcess
  readonly started: Promise<{ leave(): Promise<void> }>
}

export async function handoversTrial(seed: number): Promise<unknown> {
  const scene = new HandoverScene(seed)
  // A few seeds have situations that random choices rarely produce. The first two take longer to simulate.
  if (seed % 100 === 0) await scene.leaveWithManyKeys()
  else if (seed % 100 === 99) await scene.leaveWithLargeLog()
  else if (seed % 20 === 0) await scene.leaveWithRejectedDeletion()
  else if (seed % 20 === 17) await scene.leaveWithInterruptedRepair()
  else await scene.leaveInTrouble()
  return scene.log
}

class HandoverScene extends Scene {
  readonly #sidecar = new Sidecar()
  readonly #process = this.hosts.named('leaver').spawn()
  readonly #types = this.chance(0.05) ? [...spareTypes, custom] : [custom]
  readonly #peers: Peer[] = []
  #leaver!: HearsayNode
  /** While this is set, strict peers reject every change of a value of the custom type. */
  #problem: string | undefined

  async leaveWithManyKeys(): Promise<void> {
    await this.#start(['strict'])
    await this.#write(MANY_KEYS, custom, 0)
    await this.wait(1000)
    this.#problem = 'over the limit'
    // Enough keys to make nearly every bucket differ.
    await this.#write(1500, custom, 1)
    await this.settle('leave', this.#leaver.leave())
  }

  /** The peer ignores deletions of a type that it lacks, so it gets them from the log once the keys are purged. */
  async leaveWithLargeLog(): Promise<void> {
    await this.#start(['no custom type'])
    await this.wait(3000)
    await this.#write(4000, custom, 0)
    await this.finish(Promise.all(upTo(4000).map((index) => this.#leaver.kv.delete(`key${index}`))))
    await this.wait(15_000)
    await this.#write(1, register, 1)
    this.#sidecar.bytesPerMs = 100
    await this.settle('leave', this.#leaver.leave())
  }

  async leaveWithInterruptedRepair(): Promise<void> {
    await this.#start(['strict'])
    this.#problem = 'over the limit'
    await this.#write(20, custom, 500)
    await this.wait(100)
    this.#problem = undefined
    this.#sidecar.bytesPerMs = 100
    this.world.schedule(500, () => this.#cause(this.anyOf(['restart', 'restart', 'reset', 'pause'])))
    await this.settle('leave', this.#leaver.leave())
  }

  async leaveWithRejectedDeletion(): Promise<void> {
    await this.#start(this.anyOf<Kind[]>([['strict'], ['strict', 'go']]))
    await this.#write(2, custom, 1)
    await this.wait(1000)
    this.#problem = 'over the limit'
    await this.finish(this.#leaver.kv.delete('key0'))
    await this.wait(45_000)
    await this.settle('leave', this.#leaver.leave())
  }

  async leaveInTrouble(): Promise<void> {
    const count = this.anyOf([1, 1, 2, 3])
    const kinds = this.anyOf(MIXES)
    await this.#start(upTo(count).map(() => this.anyOf(kinds)))
    // The leaver never learns whether this member has connections.
    if (count > 1 && this.chance(0.3)) this.#peers.at(-1)!.process.crash()
    await this.wait(this.anyOf([0, 5000, 5000]))
    await this.#diverge()

    // The trouble begins with the leave, or when the leave is announced.
    const trouble = this.anyOf(TROUBLES)
    const atAnnouncement = this.anyOf([undefined, undefined, undefined, trouble, 'all crash'])
    if (!atAnnouncement)
      this.world.schedule(this.anyOf([0, 5, 20, 300, 1500]) * this.random(), () => this.#cause(trouble))
    this.#leaver.on('member', ({ type, member }) => {
      if (type === 'leave' && member.isSelf && atAnnouncement) this.#cause(atAnnouncement)
    })
    if (this.chance(0.4))
      for (const index of upTo(this.anyOf([5, 100])))
        this.#process.options.system.arm(3 * index, () => {
          const type = index < 3 ? register : this.anyOf([register, custom])
          if (index === 1) void this.track('delete', this.#leaver.kv.delete('key19').then(Boolean))
          void this.track('write', this.#leaver.kv.update(type.codecId, type, (old) => old.set(index)).then(Boolean))
        })
    if (this.chance(0.1)) this.hosts.named('leaver').jumpClock(this.anyOf([-60_000, 60_000]))
    await this.wait(this.anyOf([0, 0, 10]))
    await this.settle('leave', this.#leaver.leave())
  }

  async #start(kinds: readonly Kind[]): Promise<void> {
    const options = { ...retention, values: this.#types, transport: this.#sidecar.wrap(this.#process.options) }
    this.#leaver = await this.finish(this.node('leaver', this.#process, options))
    for (const [index, kind] of kinds.entries()) this.#peers.push(this.#spawnPeer(`m${index}`, kind))
    await this.finish(Promise.all(this.#peers.map(({ started }) => started)))
  }

  #spawnPeer(name: string, kind: Kind): Peer {
    const process = this.hosts.named(name).spawn()
    return { name, kind, process, started: this.#startPeer(name, kind, process) }
  }

  async #startPeer(name: string, kind: Kind, process: HostProcess): Peer['started'] {
    const join = [this.#leaver.address]
    if (kind === 'go' || kind === 'no messaging') {
      const memberlist = this.memberlist(name, process, kind === 'go' ? likeGo : {})
      const { replication } = this.compose(memberlist, process, [register, custom])
      await memberlist.start()
      await memberlist.join(join)
      return replication
    }
    const options: Partial<Record<Kind, NodeOptions>> = {
      strict: { values: [{ ...custom, tooLarge: () => this.#problem }] },
      'gossip only': { replication: 'gossip' },
      'no store': { kvTraffic: false },
      'no custom type': { values: [] },
    }
    return this.node(name, process, { ...retention, join, values: this.#types, ...options[kind] })
  }

  /** The text is random, so that a push/pull stays large when it is compressed. */
  #write(keyCount: number, type: typeof custom, wordCount: number): Promise<unknown> {
    const text = (): string => Array.from({ length: wordCount }, () => this.random().toString(36)).join('')
    const writes = upTo(keyCount).map((index) => this.#leaver.kv.update(`key${index}`, type, (old) => old.set(text())))
    return this.finish(Promise.all(writes))
  }

  /** Writes and deletes keys, which the first peer may miss, and strict peers may reject. */
  async #diverge(): Promise<void> {
    const [keyCount, wordCount] = this.anyOf([
      [0, 0],
      [1, 1],
      [20, 1],
      [20, 1],
      [20, 500],
    ])
    const rejected = this.anyOf(['nothing', 'writes', 'deletions'])
    if (this.chance(0.3)) this.#cause('cut')
    if (this.chance(0.5)) this.#sidecar.bytesPerMs = 100
    if (rejected === 'writes') this.#problem = 'over the limit'
    await this.#write(keyCount, this.anyOf([register, custom, custom]), wordCount)
    await this.wait(this.anyOf([0, 1000]))
    if (rejected === 'deletions') this.#problem = 'over the limit'
    const deletedCount = rejected === 'deletions' || this.chance(0.3) ? Math.ceil(keyCount / 2) : 0
    for (const index of upTo(deletedCount)) await this.finish(this.#leaver.kv.delete(`key${index}`))
    await this.wait(this.anyOf([0, 0, 3000, 20_000]))
    this.network.heal()
    if (this.#peers[0]!.kind === 'strict') await this.wait(this.anyOf([0, 25_000, 45_000]))
    if (this.chance(0.3)) this.#problem = undefined
  }

  #cause(trouble: (typeof TROUBLES)[number]): void {
    const { name, kind, process, started } = this.#peers[0]!
    if (trouble === 'crash' || trouble === 'restart') process.crash()
    if (trouble === 'all crash') for (const peer of this.#peers) peer.process.crash()
    if (trouble === 'cut') this.network.cut(this.#leaver.address, this.hosts.named(name).address, 'both')
    if (trouble === 'no streams') this.#sidecar.stop(this.anyOf(['refused', 'dropped']), true)
    if (trouble === 'reset') {
      this.#sidecar.stop('refused', true)
      this.world.schedule(500, () => this.#sidecar.start())
    }
    if (trouble === 'pause') process.pause(this.anyOf([1500, 5000]))
    if (trouble === 'leave')
      void this.track(
        'peer leaves',
        started.then((peer) => peer.leave()),
      )
    if (trouble === 'restart') void this.track('restart', this.#spawnPeer(name, kind).started.then(Boolean))
    if (trouble === 'join') void this.track('join', this.#spawnPeer('joiner', this.anyOf(KINDS)).started.then(Boolean))
  }
}
