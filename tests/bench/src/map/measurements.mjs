// The measurements of a replicated map. Each resolves with its rows.

import { setTimeout as sleep } from 'node:timers/promises'
import { median } from '../statistics.mjs'
import { Cluster } from './cluster.mjs'

const MIB = 2 ** 20
const GIB = 2 ** 30
const EXCESS_AIM = { most: 200e6, guard: null }

/** The slowest call of any member during a deploy and after a crash. Each row is that of the worst round. */
export async function latency({ quick, flags }) {
  const [rounds, keyCount, windowMs] = quick ? [1, 500, 500] : [3, 100_000, 20_000]
  const results = []
  while (results.length < rounds)
    results.push(await Cluster.run({ flags }, (cluster) => latencyRound(cluster, keyCount, windowMs)))
  const events = { deploy: 'during a deploy', kill: 'after a kill -9' }
  return Object.entries(events).flatMap(([event, when]) => {
    const [worst] = results.toSorted((a, b) => b[event] - b.rest - (a[event] - a.rest))
    const [ours, theirs] = [worst[event] * 1e6, worst.rest * 1e6]
    return [
      { what: `slowest call ${when}`, other: 'at rest', unit: 'ns', ours, theirs, ratio: ours / theirs },
      { what: `longer than at rest, ${when}`, unit: 'ns', ours: Math.max(ours - theirs, 0), aim: EXCESS_AIM },
    ]
  })
}

async function latencyRound(cluster, keyCount, windowMs) {
  const startCalls = `startCalls ${keyCount}`
  /** `action` is passed a function that ends the calls of the oldest member, as a load balancer would, and returns it. */
  async function slowestMs(action) {
    const times = []
    await cluster.askAll(startCalls)
    await action(async () => {
      times.push(await cluster.members[0].ask('stop'))
      return cluster.members.shift()
    })
    return Math.max(...times, ...(await cluster.askAll('stop')))
  }
  await cluster.fill(keyCount)
  await slowestMs(() => sleep(windowMs / 10))
  const rest = await slowestMs(() => sleep(windowMs))
  const deploy = await slowestMs(async (drainOldest) => {
    for (let left = cluster.members.length; left > 0; left--) {
      await (await cluster.add()).ask(startCalls)
      const oldest = await drainOldest()
      await oldest.ask('leave')
      await oldest.stop()
    }
  })
  const kill = await slowestMs(async (drainOldest) => {
    process.kill((await drainOldest()).pid, 'SIGKILL')
    await sleep(windowMs)
  })
  return { rest, deploy, kill }
}

/** With three members, each holds every key. */
export function capacity({ quick, flags }) {
  const keyCount = quick ? 3000 : 1_000_000
  return Cluster.run({ flags }, async (cluster) => {
    await cluster.fill(keyCount)
    let memories = await cluster.memory()
    // A write resolves before its third replica has it.
    for (let waits = 0; memories.some(({ entries }) => entries < keyCount); memories = await cluster.memory()) {
      if (++waits > 120) throw new Error(`the members have only ${memories.map(({ entries }) => entries)} entries`)
      await sleep(1000)
    }
    const sessions = `${keyCount.toLocaleString('en')} sessions`
    return memories.map(({ peakRssBytes, bytes }, at) => ({
      what: `peak RSS of member ${at + 1} with ${sessions}`,
      other: 'metrics().bytes',
      unit: 'GiB',
      ours: peakRssBytes / GIB,
      theirs: bytes / GIB,
      ratio: peakRssBytes / bytes,
      aim: { most: 1, guard: 1, isAbsolute: true },
    }))
  })
}

/** Compares the last quarter of the run with the one before it. The first row has the samples. */
export function churn({ quick, flags }) {
  const [sampleCount, intervalMs, perSecond, ttlMs] = quick ? [4, 500, 50, 500] : [16, 30_000, 300, 10_000]
  return Cluster.run({ flags }, async (cluster) => {
    await cluster.askAll(`startChurn ${perSecond} ${ttlMs}`)
    const samples = []
    while (samples.length < sampleCount) {
      await sleep(intervalMs)
      const memories = await cluster.memory()
      const most = (name) => [name, Math.max(...memories.map((memory) => memory[name]))]
      const seconds = ((samples.length + 1) * intervalMs) / 1000
      samples.push({ seconds, ...Object.fromEntries(['entries', 'markers', 'bytes', 'rssBytes'].map(most)) })
    }
    const rate = (await cluster.askAll('stop')).reduce((sum, each) => sum + Number(each), 0)
    const quarter = sampleCount / 4
    function growthOf(name, label) {
      const [theirs, ours] = [samples.slice(-2 * quarter, -quarter), samples.slice(-quarter)].map(
        (some) => median(some.map((sample) => sample[name])) / MIB,
      )
      const what = `${label} while keys expire, last quarter`
      return {
        what,
        other: 'third quarter',
        unit: 'MiB',
        ours,
        theirs,
        ratio: ours / theirs,
        aim: { most: 1.1, guard: 1.2 },
      }
    }
    return [
      { what: 'new keys while keys expire', unit: 'keys/s', ours: rate, samples },
      growthOf('bytes', 'metrics().bytes'),
      growthOf('rssBytes', 'RSS'),
    ]
  })
}
