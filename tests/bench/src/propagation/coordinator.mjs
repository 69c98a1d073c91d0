// Runs one workload on one cluster. It is started in a network namespace of its own, which the members inherit.
// It answers the line `run JSON` with the figures, or with `{error}`. member.ts describes the commands that members
// answer.

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { quantiles } from '../messaging/processes/quantiles.ts'
import { startChild } from '../processes/child.mjs'
import { answerLines } from '../processes/lines.ts'
import { loopbackBytes, now } from '../processes/machine.ts'

/** Limit for every member to see all others. It allows for several push/pull intervals. */
const JOIN_TIMEOUT_MS = 120_000
const JOIN_POLL_MS = 250
/** A change that has not reached every member this long after the last write fails the run. */
const ARRIVAL_TIMEOUT_MS = 90_000
/** Time for the members to read their schedule before the first write is due. */
const LEAD_MS = 300

answerLines({
  run: (words) =>
    run(JSON.parse(words.join(' '))).then(JSON.stringify, ({ message }) => JSON.stringify({ error: message })),
})

/**
 * @param command The program of a member process, with its arguments.
 * @param options Further fields of the `start` command.
 * @param workload One of workloads.mjs.
 */
async function run({ command, options, workload }) {
  const { members, inOneProcess, setup, warmUp, plan, settleMs, drainMs } = workload
  const names = Array.from({ length: members }, (_, index) => `member-${index}`)
  const [seedNames, ...otherNames] = inOneProcess ? [names] : names.map((name) => [name])
  const spawnedMs = now()
  const cluster = [seedNames, ...otherNames].map((each) => spawnMembers(command, each))
  try {
    const seed = await cluster[0].ask('start', { ...options, names: seedNames })
    await Promise.all(cluster.slice(1).map(({ ask, names }) => ask('start', { ...options, names, seed })))
    await awaitFullMembership(cluster, members)
    const joinMs = now() - spawnedMs
    if (setup.length > 0) await awaitArrivals(cluster, await makeWrites(cluster, names, setup, 0))
    if (warmUp.length > 0) await makeWrites(cluster, names, warmUp, 0)
    await sleep(settleMs)

    const before = await counters(cluster)
    const writes = await makeWrites(cluster, names, plan, drainMs)
    // Systems are compared over the same length of time: one late change must not add a push/pull interval to a
    // system's cost.
    const after = await counters(cluster)
    const changes = await awaitArrivals(cluster, writes)
    const atLastArrival = await counters(cluster)

    const delays = changes.map(({ dueMs, startedMs, arrivedMs }) => arrivedMs - (inOneProcess ? dueMs : startedMs))
    const [medianMs, p99Ms] = quantiles(delays)
    return {
      medianMs,
      p99Ms,
      maxMs: Math.max(...delays),
      writeDelayMs: Math.max(...changes.map(({ dueMs, startedMs }) => startedMs - dueMs)),
      cpuMs: after.cpuMs - before.cpuMs,
      cpuPerReceiverMs: (atLastArrival.cpuMs - before.cpuMs) / changes.length / (members - 1),
      lifetimeCpuMs: after.cpuMs,
      sentBytes: after.sentBytes - before.sentBytes,
      rssBytes: sum(cluster.map(({ pid }) => residentBytes(pid))) / cluster.length,
      joinMs,
    }
  } finally {
    await Promise.all(cluster.map(({ stop }) => stop()))
  }
}

function spawnMembers([file, ...args], names) {
  const { pid, ask, stop } = startChild(file, args)
  return { names, pid, stop, ask: async (name, body = {}) => JSON.parse(await ask(`${name} ${JSON.stringify(body)}`)) }
}

const askAll = (cluster, name, body) => Promise.all(cluster.map(({ ask }) => ask(name, body)))
const sum = (values) => values.reduce((total, value) => total + value, 0)

async function awaitFullMembership(cluster, members) {
  const deadlineMs = now() + JOIN_TIMEOUT_MS
  // One process at a time, so that waiting costs the members little CPU. A member can be lost again meanwhile, hence
  // the outer loop.
  do {
    for (const { ask, names } of cluster)
      for (let seen = await ask('members'); seen !== members; seen = await ask('members')) {
        if (now() > deadlineMs)
          throw new Error(
            `only ${seen} of ${members} members are alive at ${label(names)} after ${JOIN_TIMEOUT_MS / 1000} s`,
          )
        await sleep(JOIN_POLL_MS)
      }
  } while ((await askAll(cluster, 'members')).some((seen) => seen !== members))
}

/** Has the members make the planned writes. Resolves with them, `drainMs` after the last one was due. */
async function makeWrites(cluster, memberNames, plan, drainMs) {
  const firstMs = now() + LEAD_MS
  const timed = plan.map(({ writer, offsetMs, ...write }) => ({
    ...write,
    writer: memberNames[writer],
    dueMs: firstMs + offsetMs,
  }))
  await Promise.all(
    cluster.map(({ ask, names }) => ask('schedule', { plan: timed.filter(({ writer }) => names.includes(writer)) })),
  )
  await sleep(Math.max(0, timed.at(-1).dueMs + drainMs - now()))
  const writes = (await askAll(cluster, 'writes')).flat()
  if (writes.length !== plan.length) throw new Error(`${writes.length} of ${plan.length} planned writes were made`)
  return writes
}

/** Resolves with each write and the time at which the last member had it. Rejects if a change does not arrive. */
async function awaitArrivals(cluster, writes) {
  const deadlineMs = Math.max(...writes.map(({ startedMs }) => startedMs)) + ARRIVAL_TIMEOUT_MS
  const arrivals = await askAll(cluster, 'arrivals', { writes, deadlineMs })
  const changes = writes.map((write, index) => ({
    ...write,
    arrivedMs: Math.max(...arrivals.map((times) => times[index])),
    missingAt: cluster.filter((_, process) => arrivals[process][index] === null).map(({ names }) => label(names)),
  }))
  const lost = changes.filter(({ missingAt }) => missingAt.length > 0)
  if (lost.length > 0)
    throw new Error(
      `${lost.length} of ${changes.length} changes did not reach every member within ${ARRIVAL_TIMEOUT_MS / 1000} s of the last write: ` +
        `for example, ${lost[0].instance} is missing at ${lost[0].missingAt.join(', ')}`,
    )
  if (changes.some(({ startedMs, arrivedMs }) => arrivedMs < startedMs))
    throw new Error('a change arrived before it was written: the processes do not share a clock')
  return changes
}

const label = (names) => (names.length === 1 ? names[0] : 'one or more members')

const counters = async (cluster) => ({ cpuMs: sum(await askAll(cluster, 'cpu')), sentBytes: loopbackBytes() })

const residentBytes = (pid) => 1024 * Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1])
