/**
 * Benchmarks receiving a ring update for one instance, from its bytes to the store, the gossip queue and the watchers.
 */

import { decodePair, encodePair } from '@hearsay/kv/src/replica/codec.ts'
import { KvStore } from '@hearsay/kv/src/store/kv-store.ts'
import type { KvSystem } from '@hearsay/kv/src/types/system.ts'
import { BroadcastQueue, type TransmitLimits } from '@hearsay/membership/src/dissemination/broadcast-queue.ts'
import { InstanceDesc } from '@hearsay/ring/src/instances/instance-desc.ts'
import { ringDesc } from '@hearsay/ring/src/instances/merge-and-tombstones.ts'
import { RingDesc } from '@hearsay/ring/src/instances/ring-desc.ts'
import type { Item } from '../item.ts'
import { lazily, whenDone } from '../membership/member.ts'
import { oneAfterTheOther } from '../parts.ts'

const KEY = 'ring'
const NOW_S = 1_700_000_000
const REGISTERED_S = NOW_S - 100_000
const noTime = 0 as never

/** Returns well-spread tokens that are unique to an instance. Each `seed` gives a different set. */
const tokensOf = (index: number, count: number, seed = 0): Uint32Array =>
  Uint32Array.from(
    { length: count },
    (_, at) => (Math.imul(index * count + at + 1, 2_654_435_761) + seed * 99_991) >>> 0,
  ).sort()

const instance = (
  index: number,
  tokens: number,
  timestamp: number,
  { seed = 0, registeredTimestamp = REGISTERED_S } = {},
): [string, InstanceDesc] => [
  `ingester-${index}`,
  new InstanceDesc({
    addr: `10.0.${index >> 8}.${index & 255}:9095`,
    timestamp,
    tokens: tokensOf(index, tokens, seed),
    zone: `zone-${index % 3}`,
    registeredTimestamp,
    id: `ingester-${index}`,
  }),
]

/** Builds a ring whose instances all have their last heartbeat at `timestamp`. */
export const ringOf = (instances: number, tokens: number, timestamp: number, seed = 0): RingDesc =>
  RingDesc.of(Array.from({ length: instances }, (_, index) => instance(index, tokens, timestamp, { seed })))

const message = (ring: RingDesc): Uint8Array =>
  encodePair({
    key: KEY,
    value: ringDesc.encode(ring),
    codecId: ringDesc.codecId,
    deleted: false,
    updateTimeMs: noTime,
  })

/** The kind of update. A heartbeat changes only the timestamp; a registration also changes the registration time. */
type News = 'heartbeat' | 'registration'

/** Returns a message with the whole ring, followed by one update for each instance. */
function messagesOf(instances: number, tokens: number, news: News): Uint8Array[] {
  const registeredTimestamp = news === 'heartbeat' ? REGISTERED_S : NOW_S
  const all = Array.from({ length: instances }, (_, index) => index)
  return [
    message(ringOf(instances, tokens, NOW_S - 60)),
    ...all.map((index) => message(RingDesc.of([instance(index, tokens, NOW_S, { registeredTimestamp })]))),
  ]
}

/** Creates the production store on membership's broadcast queue, with one watcher. Deferred work runs immediately. */
function storeFor(members: number) {
  let soon: (() => void) | undefined
  const system: KvSystem = {
    now: () => performance.now(),
    wallNow: () => (NOW_S * 1000) as never,
    arm: () => () => {},
    afterIo: (run) => {
      soon = run
    },
  }
  const store = new KvStore({ types: [ringDesc], system })
  const queue = new BroadcastQueue()
  const delegate = store.delegate()
  delegate.attach({ broadcast: (item) => queue.payload(item), memberCount: () => members })
  const watch = store.watch(KEY)
  const source = { from: '10.0.0.1:7946', channel: 'packet' } as const
  return {
    receive: (bytes: Uint8Array): void => {
      delegate.onMessage(bytes, source)
      for (let run = soon; run; run = soon) {
        soon = undefined
        run()
      }
      void watch.next()
    },
    queued: () => queue.fill(2 ** 20, 0, 1, 1, limits),
  }
}

const limits: TransmitLimits = { control: 12, local: 12, relayed: 12, user: 12 }

function itemFor(news: News, instances: number, tokens: number): Item {
  const messages = lazily(() => messagesOf(instances, tokens, news))
  const subject = `${news}-${instances}-${tokens}`
  let store: ReturnType<typeof storeFor> | undefined
  let turn = 0
  whenDone(() => {
    store = undefined
  })
  const renew = (): void => {
    store = storeFor(instances)
    store.receive(messages()[0]!)
    store.queued()
    turn = 0
  }
  const work = (): number => {
    if (!store) renew()
    const bytes = messages()[++turn]!
    store!.receive(bytes)
    return bytes.length
  }
  return {
    group: 'ring-messages',
    name: `${news} of one of ${instances.toLocaleString('en')} × ${tokens} tokens`,
    target: 0.5,
    library: 'dskit',
    operation: 'receive',
    subject,
    inputs: () => ({ [subject]: oneAfterTheOther(messages()) }),
    agrees: (golden) => {
      renew()
      work()
      const [part] = store!.queued()
      const ours = part?.message.type === 'user' ? decodePair(part.message.payload) : undefined
      const theirs = decodePair(golden)
      return ours !== undefined && theirs !== undefined && JSON.stringify(shown(ours)) === JSON.stringify(shown(theirs))
    },
    work,
    isLarge: instances > 600,
    renewal: { every: instances, renew },
  }
}

const shown = ({ key, codecId, value }: NonNullable<ReturnType<typeof decodePair>>) => ({
  key,
  codecId,
  value: ringDesc.toJson(ringDesc.decode(value)),
})

/** Items for both kinds of update, at two ring sizes. */
export const receiveItems = (): Item[] =>
  (['heartbeat', 'registration'] as const).flatMap((news) => [itemFor(news, 600, 128), itemFor(news, 1000, 512)])
