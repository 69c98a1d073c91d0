/** Injects a series of faults into the lease holder, and measures how soon the next process acquires the lease. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Backend } from './backends.ts'
import type { Contest } from './contest.ts'
import { clock, type LogEntry } from './holder-log.ts'

/** Descriptions of the faults, by name. */
export const faultNames = {
  'given back': 'the holder releases the lease',
  killed: 'SIGKILL of the holder',
  stopped: 'SIGSTOP of the holder',
  'signal after a stop': 'SIGCONT: until its `signal` aborts',
  silent: 'traffic between the holder and the store is dropped',
  closed: 'the holder cannot connect to the store any more',
  restart: 'the store restarts: until a process works again',
} as const
export type Fault = keyof typeof faultNames

/** Times in milliseconds. */
export type FaultTimes = Readonly<Record<Fault, number>>

/** Injects each fault in turn. Requires three running processes, and leaves three running. */
export async function causeFaults(contest: Contest, backend: Backend, durationMs: number): Promise<FaultTimes> {
  await backend.settled?.()
  let holder = await contest.holder()
  // Gives the waiters time to start watching the lease.
  await sleep(durationMs / 2)
  holder.process.send('stop')
  const givenBack = await contest.find(({ kind, fence }) => kind === 'given back' && fence === holder.fence)
  const handedOver = await contest.waitedForNext(holder.fence, givenBack.at)
  await contest.add()

  holder = await contest.holder()
  const killedAt = clock()
  holder.process.kill('SIGKILL')
  const killed = await contest.waitedForNext(holder.fence, killedAt)
  await contest.add()

  const sleeper = await contest.holder()
  const stoppedAt = clock()
  sleeper.process.kill('SIGSTOP')
  const stopped = await contest.waitedForNext(sleeper.fence, stoppedAt)
  await contest.holder()
  const wokenAt = clock()
  sleeper.process.kill('SIGCONT')
  const isLate = ({ member, fence, at }: LogEntry): boolean =>
    member === sleeper.index && fence === sleeper.fence && at > wokenAt
  const aborted = await contest.find((entry) => entry.kind === 'aborted' && isLate(entry))
  const accepted = contest.log.filter((entry) => entry.kind === 'write' && entry.isAccepted && isLate(entry))
  assert.deepEqual(accepted, [], 'late writes were accepted')

  const cut = async (how: 'silent' | 'closed'): Promise<number> => {
    const { network, fence } = await contest.holder()
    const cutAt = clock()
    network.fail(how)
    const waited = await contest.waitedForNext(fence, cutAt)
    network.heal()
    return waited
  }
  const silent = await cut('silent')
  const closed = await cut('closed')

  await contest.holder()
  const restartedAt = clock()
  await backend.restart()
  await contest.holder()
  return {
    'given back': handedOver,
    killed,
    stopped,
    'signal after a stop': aborted.at - wokenAt,
    silent,
    closed,
    restart: clock() - restartedAt,
  }
}
