/** Runs one cluster on loopback, with several members per process. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Answer, MemberReport, Orders, Question, Report } from './member-process.ts'

/** Time limit for the members to converge after the last change. */
const AGREEMENT_MS = 60_000

/** The result of a cluster run. */
export interface Outcome {
  readonly agree: boolean
  /** Number of distinct final views, by subject. */
  readonly opinions: Readonly<Record<string, number>>
  /** Time from the end of the writes to convergence. */
  readonly agreedAfterMs: number
  readonly nodes: number
  /** CPU usage per member, in millicores. */
  readonly cpuMillis: number
  readonly rssBytesPerNode: number
  readonly lostProbes: number
  readonly suspicions: number
  readonly deaths: number
}

/** A cluster of real members in a few processes. */
export class Crowd {
  readonly #processes: ChildProcess[] = []
  readonly #count: number
  #resetAt = 0

  private constructor(count: number) {
    this.#count = count
  }

  /**
   * Starts the cluster, and resolves when all members know each other. `join` lists the addresses of existing members.
   */
  static async gather(count: number, processes: number, join: readonly string[] = []): Promise<Crowd> {
    const crowd = new Crowd(count)
    const seeds = [...join]
    try {
      for (let index = 0; index < processes; index++) {
        const names = Array.from({ length: count }, (_, member) => `n${member}`).filter(
          (_, member) => member % processes === index,
        )
        if (names.length > 0) seeds.push(await crowd.#start({ names, join: seeds.slice(0, 1) }))
      }
      await crowd.#until((members) => members.every(({ aliveCount }) => aliveCount === count + join.length))
      await crowd.#ask('reset')
      crowd.#resetAt = performance.now()
      return crowd
    } catch (error) {
      crowd.end()
      throw error
    }
  }

  /**
   * Waits for convergence, and reports the costs since the cluster formed. `others` is the number of members outside
   * this crowd.
   */
  async judge(others = 0): Promise<Outcome> {
    const livedMs = performance.now() - this.#resetAt
    const costs = await this.#reports()
    await this.#ask('stop')
    const { isSo, afterMs, reports } = await this.#until(
      (members) =>
        Object.values(opinionsOf(members)).every((count) => count === 1) &&
        members.every(({ aliveCount }) => aliveCount === this.#count + others),
    )
    const members = reports.flatMap(({ members }) => members)
    const sum = (of: (member: (typeof members)[number]) => number): number =>
      members.reduce((total, member) => total + of(member), 0)
    return {
      agree: isSo,
      opinions: opinionsOf(members),
      agreedAfterMs: afterMs,
      nodes: members.length,
      cpuMillis: (1000 * costs.reduce((total, { cpuMs }) => total + cpuMs, 0)) / livedMs / members.length,
      rssBytesPerNode: costs.reduce((total, { rssBytes }) => total + rssBytes, 0) / members.length,
      lostProbes: sum(({ lostProbes }) => lostProbes),
      suspicions: sum(({ suspicions }) => suspicions),
      deaths: sum(({ deaths }) => deaths),
    }
  }

  /** Kills every process. */
  end(): void {
    for (const child of this.#processes) child.kill('SIGKILL')
  }

  async #start(orders: Orders): Promise<string> {
    const script = fileURLToPath(new URL('./member-process.mjs', import.meta.url))
    const child = fork(script, [JSON.stringify(orders)], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    this.#processes.push(child)
    const answer = await next(child)
    if (answer.type !== 'up') throw new Error(`expected members to come up, not ${answer.type}`)
    return answer.address
  }

  /** Polls all members until the condition holds or {@link AGREEMENT_MS} has elapsed. */
  async #until(isSoOf: (members: readonly MemberReport[]) => boolean) {
    const since = performance.now()
    for (;;) {
      const reports = await this.#reports()
      const isSo = isSoOf(reports.flatMap(({ members }) => members))
      const afterMs = performance.now() - since
      if (isSo || afterMs > AGREEMENT_MS) return { isSo, afterMs, reports }
      await new Promise((resolve) => setTimeout(resolve, 250))
    }
  }

  async #reports(): Promise<readonly Report[]> {
    return (await this.#ask('report')).filter((answer) => answer.type === 'report')
  }

  #ask(question: Question): Promise<readonly Answer[]> {
    return Promise.all(
      this.#processes.map((child) => {
        const answer = next(child)
        child.send(question)
        return answer
      }),
    )
  }
}

const opinionsOf = (members: readonly MemberReport[]): Record<string, number> =>
  Object.fromEntries(
    (['members', 'values', 'owners'] as const).map((subject) => [
      subject,
      new Set(members.map(({ beliefs }) => beliefs[subject])).size,
    ]),
  )

/** Resolves with the next message of a process, and rejects if it exits first. */
export async function next<Message = Answer>(child: ChildProcess): Promise<Message> {
  const ended = new AbortController()
  const gone = once(child, 'exit', { signal: ended.signal }).then(([code]): never => {
    throw new Error(`a process of the crowd ended with ${code}`)
  })
  try {
    const [answer] = (await Promise.race([once(child, 'message', { signal: ended.signal }), gone])) as [Message]
    return answer
  } finally {
    gone.catch(() => {})
    ended.abort()
  }
}
