/**
 * Damaged messages between stores. The originals are the traffic of a cluster with relays, so they include ranges,
 * receipts and the digests of anti-entropy. No store may throw, one message may not cause more than a few broadcasts,
 * and the cluster has to work afterwards.
 */
import { asUnixMs, KvStore, register } from '@hearsay/kv'
import { Damage } from './damage.ts'
import { Finding } from './finding.ts'
import { Flatness } from './flatness.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'
import { World } from './world.ts'

/** The cluster size. It exceeds the number of direct peers of a member, so that ranges are relayed. */
const MEMBERS = 36
/** Originals that are kept for each kind of message. */
const SAMPLES_PER_KIND = 64
const BATCH = 64
/**
 * A damaged range may cover every member, and each of them may answer and pass an unrouted pair on. A loop would exceed
 * this.
 */
const MAX_MESSAGES_PER_INPUT = 4 * MEMBERS

/** Stores that are connected in memory. */
class Stores {
  readonly world: World
  readonly names = Array.from({ length: MEMBERS }, (_, index) => `member-${index}`)
  readonly all = new Map<string, KvStore>()
  /** Recorded messages, keyed by their first byte. */
  readonly samples = new Map<number, Uint8Array[]>()
  sentCount = 0

  constructor(seed: number) {
    this.world = new World(seed)
    for (const name of this.names) {
      const system = this.world.system()
      // Limits the keys, because damaged keys are new keys and would look like a leak.
      const store = new KvStore({
        system: { ...system, wallNow: () => asUnixMs(system.wallNow()) },
        writer: name,
        maxKeys: 50,
      })
      const others = this.names.filter((other) => other !== name)
      store.delegate().attach({
        name,
        broadcast: ({ onFinished }) => onFinished('transmitted'),
        memberCount: () => MEMBERS,
        memberNames: () => others,
        peers: { names: () => others, send: (to, payload) => this.#send(name, to, payload) },
      })
      this.all.set(name, store)
    }
  }

  pass(durationMs: number): Promise<void> {
    return this.world.pass(durationMs, () => {})
  }

  #send(from: string, to: string, payload: Uint8Array): Promise<void> {
    const samples = this.samples.get(payload[0]!) ?? []
    samples[this.sentCount++ % Math.min(SAMPLES_PER_KIND, samples.length + 1)] = payload
    this.samples.set(payload[0]!, samples)
    return new Promise((resolve) =>
      this.world.schedule(1, () => {
        this.all.get(to)?.delegate().onPeerMessage(payload, from)
        resolve()
      }),
    )
  }
}

/** Runs the store stage, and returns the report lines. Throws a `Finding` on failure. */
export async function runStores({ seed, count, untilMs, say }: StageOptions): Promise<readonly string[]> {
  const random = new Random(seed)
  const damage = new Damage(random)
  const ways = [damage.flip, damage.lie, damage.cut, damage.stretch]
  const stores = new Stores(seed)
  const progress = new Progress('messages', say)
  const flatness = new Flatness('stores', count)
  const anyStore = (): KvStore => stores.all.get(random.pick(stores.names))!
  await anyStore().update('probe', register, (state) => state.set('before'))
  await stores.pass(2000)
  let done = 0
  while (done < count && performance.now() < untilMs) {
    await anyStore()
      .update('written', register, (state) => state.set(done))
      .catch(() => progress.count('write refused'))
    await stores.pass(20)
    const sentBefore = stores.sentCount
    for (const end = Math.min(count, done + BATCH); done < end; done++) {
      const original = random.pick(random.oneIn(2) ? stores.samples.get(1)! : random.pick([...stores.samples.values()]))
      const input = random.pick(ways).call(damage, original)
      try {
        anyStore()
          .delegate()
          .onPeerMessage(input, random.oneIn(20) ? 'stranger' : random.pick(stores.names))
      } catch (cause) {
        throw new Finding(
          'escape',
          `a store threw: ${cause}`,
          { stage: 'stores', input, as: 'store message' },
          { cause },
        )
      }
    }
    await stores.pass(200)
    const caused = stores.sentCount - sentBefore
    if (caused > BATCH * MAX_MESSAGES_PER_INPUT) throw new Finding('too-many', `${BATCH} messages caused ${caused}`)
    progress.count('caused', caused)
    progress.at(done)
    flatness.at(done)
  }
  await assertWorking(stores)
  for (const store of stores.all.values()) progress.count('invalid', store.metrics().peerMessagesInvalid)
  return [progress.summary(done), flatness.judge()]
}

async function assertWorking(stores: Stores): Promise<void> {
  await stores.all.get(stores.names[0]!)!.update('probe', register, (state) => state.set('after'))
  await stores.pass(500)
  const lacking = stores.names.filter((name) => stores.all.get(name)!.get('probe', register)?.value !== 'after')
  if (lacking.length > 0) throw new Finding('odd-outcome', `a later change did not reach ${lacking.join(', ')}`)
}
