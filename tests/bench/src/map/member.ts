/** A member of an encrypted cluster that holds a map of sessions and calls it, as a replica of an application does. */
import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { replicatedMap } from '@hearsay/map'
import { createNode } from '@hearsay/node'
import { answerLines } from '../processes/lines.ts'
import { now } from '../processes/machine.ts'

const VALUE_BYTES = 300
const DAY_MS = 86_400_000
const FILL_IN_FLIGHT = 256
const CALL_PAUSE_MS = 2
const CHURN_TICK_MS = 50

const { SEEDS, CLUSTER_KEY, NAME } = process.env
const cluster = { join: SEEDS ? SEEDS.split(',') : [], encryptionKeys: CLUSTER_KEY }
const node = await createNode({ name: NAME, bindAddress: '127.0.0.1', bindPort: 0, ...cluster })
const map = await replicatedMap<string>(node, 'sessions')

/** 32 characters, like an id of express-session. */
const keyAt = (index: number | string): string => hash('md5', String(index))
const sessionOf = (key: string): string => key.padEnd(VALUE_BYTES, key)
const store = (key: string, ttlMs = DAY_MS): Promise<void> => map.set(key, sessionOf(key), { ttlMs })
const randomKey = (count: number): string => keyAt(Math.floor(Math.random() * count))

const calls = {
  set: store,
  async get(key: string) {
    if ((await map.get(key)) !== sessionOf(key)) throw new Error(`${key} has lost its value`)
  },
  async expire(key: string) {
    if (!(await map.expire(key, DAY_MS))) throw new Error(`${key} has lost its value`)
  },
}

const inParallel = (count: number, work: () => Promise<void>): Promise<unknown> =>
  Promise.all(Array.from({ length: count }, work))

/** The calls in the background. One that fails ends the process, and with it the benchmark. */
let background: { stopped: AbortController; result: Promise<number> } | undefined

function startBackground(run: (isStopped: () => boolean) => Promise<number>): string {
  const stopped = new AbortController()
  background = { stopped, result: run(() => stopped.signal.aborted) }
  return 'done'
}

/** A call's time counts from when it was due, so that it includes a pause of this process. */
async function slowestMsOf(keyCount: number, isStopped: () => boolean): Promise<number> {
  let slowestMs = 0
  while (!isStopped())
    for (const call of Object.values(calls)) {
      const dueMs = now() + CALL_PAUSE_MS
      await sleep(CALL_PAUSE_MS)
      await call(randomKey(keyCount))
      slowestMs = Math.max(slowestMs, now() - dueMs)
    }
  return slowestMs
}

/** Stores each new key, replaces its value, and leaves it to expire. Resolves with the keys per second. */
async function churn(perSecond: number, ttlMs: number, isStopped: () => boolean): Promise<number> {
  const startMs = now()
  let count = 0
  while (!isStopped()) {
    const length = Math.min(Math.floor(((now() - startMs) * perSecond) / 1000) - count, FILL_IN_FLIGHT)
    const keys = Array.from({ length }, () => keyAt(`${NAME}/${count++}`))
    await Promise.all([sleep(CHURN_TICK_MS), ...keys.map((key) => store(key, ttlMs).then(() => store(key, ttlMs)))])
  }
  return (count * 1000) / (now() - startMs)
}

answerLines({
  address: () => node.address,
  /** Stores every `step`-th key. */
  async fill([first, step, count]) {
    let next = Number(first)
    await inParallel(FILL_IN_FLIGHT, async () => {
      while (next < Number(count)) {
        const key = keyAt(next)
        next += Number(step)
        await store(key)
      }
    })
    return 'done'
  },
  startCalls: ([keyCount]) => startBackground((isStopped) => slowestMsOf(Number(keyCount), isStopped)),
  startChurn: ([perSecond, ttlMs]) =>
    startBackground((isStopped) => churn(Number(perSecond), Number(ttlMs), isStopped)),
  async stop() {
    background!.stopped.abort()
    return String(await background!.result)
  },
  memory: () =>
    JSON.stringify({
      ...map.metrics(),
      rssBytes: process.memoryUsage.rss(),
      peakRssBytes: process.resourceUsage().maxRSS * 1024,
    }),
  async leave() {
    await node.leave()
    return 'done'
  },
})
