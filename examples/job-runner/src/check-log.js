/**
 * Checks whether a job ran twice at the same time: `node check-log.js LOG…` merges the logs of all processes.
 *
 * A ring is not a lock: while processes know different rings, two may run the same job. The check is therefore limited
 * to the time from two seconds after all living processes reported the same ring until one of them reports another.
 */
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

const SETTLED_AFTER_MS = 2000
/**
 * Silence after which a process counts as dead. A killed process logs no exit, and a live one logs several jobs a
 * second.
 */
const GONE_AFTER_MS = 3000

/** Returns the `[from, to]` intervals in which all live processes had agreed on the ring for long enough. */
export function quietTimes(entries) {
  const quiet = []
  const reports = new Map()
  let agreed = { on: undefined, since: 0 }
  const close = (at) => {
    if (agreed.on !== undefined && at - agreed.since > SETTLED_AFTER_MS)
      quiet.push([agreed.since + SETTLED_AFTER_MS, at])
  }
  for (const { at, by, event, hash, working } of entries) {
    if (event === 'exit') reports.delete(by)
    else if (event === 'ring') reports.set(by, JSON.stringify([hash, working]))
    const [first, ...others] = reports.values()
    // Agreement ignores a process that reported no ring. Its jobs are still checked.
    const on = others.every((report) => report === first) ? first : undefined
    if (on === agreed.on) continue
    close(at)
    agreed = { on, since: at }
  }
  close(entries.at(-1)?.at)
  return quiet
}

/** Every run of every job: `{ job, by, from, to }`. A run without an end ended with its process. */
export function runsOf(entries) {
  const runs = []
  const open = new Map()
  for (const { at, by, event, job, run } of entries) {
    if (event === 'start') {
      const begun = { job, by, from: at, to: Number.POSITIVE_INFINITY }
      open.set(`${by} ${run}`, begun)
      runs.push(begun)
    } else if (event === 'end') {
      const begun = open.get(`${by} ${run}`)
      if (begun) begun.to = at
    } else if (event === 'exit')
      for (const begun of open.values()) if (begun.by === by) begun.to = Math.min(begun.to, at)
  }
  return runs
}

/** Returns the pairs of runs of the same job that overlapped while the ring was stable. */
export function doubleRuns(entries) {
  const quiet = quietTimes(entries)
  const byJob = new Map()
  for (const run of runsOf(entries)) byJob.set(run.job, [...(byJob.get(run.job) ?? []), run])
  return Array.from(byJob.values()).flatMap((runs) =>
    runs.flatMap((first, index) =>
      runs.slice(index + 1).flatMap((second) => {
        const [from, to] = [Math.max(first.from, second.from), Math.min(first.to, second.to)]
        return from < to && quiet.some(([start, end]) => from < end && to > start) ? [[first, second]] : []
      }),
    ),
  )
}

/** The lines of several logs, in order of time. */
export const merged = (...logs) =>
  logs
    .flatMap((log) => log.split('\n').filter((line) => line.endsWith('}')))
    .map((line) => JSON.parse(line))
    .sort((a, b) => a.at - b.at)

/** Returns the log entries with an exit entry added for each killed process. */
export function withExits(entries) {
  const last = new Map(entries.map((entry) => [entry.by, entry]))
  const killed = [...last.values()].filter(
    ({ at, event }) => event !== 'exit' && entries.at(-1).at - at > GONE_AFTER_MS,
  )
  return [...entries, ...killed.map(({ at, by }) => ({ at, by, event: 'exit' }))].sort((a, b) => a.at - b.at)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const entries = withExits(merged(...process.argv.slice(2).map((file) => readFileSync(file, 'utf8'))))
  const doubles = doubleRuns(entries)
  for (const [first, second] of doubles) console.log(`${first.job} ran on ${first.by} and ${second.by} at once`)
  const quietMs = quietTimes(entries).reduce((sum, [from, to]) => sum + to - from, 0)
  console.log(
    `${runsOf(entries).length} runs, ${(quietMs / 1000).toFixed(1)} s of agreement, ${doubles.length} double runs`,
  )
  process.exitCode = doubles.length === 0 ? 0 : 1
}
