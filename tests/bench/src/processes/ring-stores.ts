/** Our side of the benchmark of rings in etcd and Consul. It does what `stores.go` of the dskit peer does. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Ring, ringDesc } from '@hearsay/ring'
import { consulRingStore, etcdRingStore, type RemoteRingStore } from '@hearsay/ring-stores'
import { answerLines } from './lines.ts'

const { STORE, ADDRESS: address = '', RATE_LIMIT } = process.env

const open = (): RemoteRingStore =>
  STORE === 'etcd'
    ? etcdRingStore({ endpoints: [address] })
    : consulRingStore({ address, watchRateLimit: RATE_LIMIT ? Number(RATE_LIMIT) : undefined })

/** The milliseconds from the start of each write until a second store's watch has the new ring. */
async function measure(key: string, id: string, count: number, pauseMs: number): Promise<number[]> {
  const [writer, watcher] = [open(), open()]
  const changes = watcher.watch(key, { signal: new AbortController().signal })[Symbol.asyncIterator]()
  await Promise.all([writer.load(key), watcher.load(key)])
  await sleep(200)
  const delays: number[] = []
  for (let index = 0; index < count; index++) {
    await sleep(pauseMs)
    const addr = `ours:${index}`
    const startedAt = performance.now()
    const written = writer.update(key, ringDesc, (ring) => ring.with([[id, ring.get(id)!.with({ addr })]]))
    while (watcher.get(key, ringDesc)?.get(id)?.addr !== addr) await changes.next()
    delays.push(performance.now() - startedAt)
    await written
  }
  for (const store of [writer, watcher]) store.close()
  return delays
}

async function join(key: string, id: string, heartbeatPeriodMs: number): Promise<string> {
  const instance = { id, address: '127.0.0.1:9095' }
  await new Ring({ key, store: open(), instance, heartbeatPeriodMs }).join({ lifecycler: 'classic', tokens: 128 })
  return 'joined'
}

answerLines({
  measure: async ([key, id, count, pauseMs]) => (await measure(key!, id!, Number(count), Number(pauseMs))).join(' '),
  join: ([key, id, periodMs]) => join(key!, id!, Number(periodMs)),
})
