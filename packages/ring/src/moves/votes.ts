/**
 * Decides the next step of a layout by single-decree Paxos among its current instances. Two moves therefore never run
 * at once, and a move that its driver commits is never also aborted, even in a partition.
 */
import { codeOf } from '@hearsay/runtime/internal'
import { afterStep, type Layout, type Step, seatsOf } from './layout.ts'
import type { RingLink } from './link.ts'
import type { InstanceCalls, Vote } from './protocol.ts'

type Answer = InstanceCalls['vote'][1]

export const NO_VOTE: Vote = { promised: 0, accepted: null }
/** A ballot is a round times this, plus a random number that keeps the ballots of two proposers apart. */
const BALLOTS_PER_ROUND = 2 ** 30
/** Number of rounds after which a proposer that others keep overtaking tries again later. */
const MAX_ROUNDS = 4
/** Maximum pause after a lost round, for each round so far. */
const BACKOFF_MS = 40

/** Returns an instance's vote after a request for it. */
export function voted(vote: Vote, { ballot, step }: InstanceCalls['vote'][0]): Vote {
  if (ballot < vote.promised) return vote
  return { promised: ballot, accepted: step ? { ballot, step } : vote.accepted }
}

/**
 * Proposes a step. Resolves with an empty list if the layout has advanced, by this step or another, or if another
 * proposer was in the way. Otherwise resolves with the instances that did not vote.
 *
 * With `isForced`, the votes of all running instances are enough, however few they are.
 */
export async function decide(link: RingLink, layout: Layout, step: Step, isForced = false): Promise<string[]> {
  const voters = seatsOf(layout, 'current').map(({ id }) => id)
  const majority = Math.floor(voters.length / 2) + 1
  // An instance that has restarted empty has forgotten its votes, so the others must include one of every majority.
  const isQuorum = (answers: readonly Answer[]): boolean =>
    answers.length >= majority && answers.filter(({ hasData }) => hasData).length > voters.length - majority // mutant: majority-decides
  let highest = 0

  /** Resolves with the answers of a quorum, or with the instances that it lacks. */
  const gather = (ballot: number, proposed: Step | null): Promise<{ answers?: Answer[]; silent: string[] }> =>
    new Promise((resolve) => {
      const answers: Answer[] = []
      const silent: string[] = []
      let stoppedCount = 0
      const onError = (error: unknown): undefined => void (codeOf(error) === 'INSTANCE_UNREACHABLE' && stoppedCount++)
      const ask = async (id: string): Promise<void> => {
        const answer = await link.call(id, 'vote', { ballot, step: proposed }, layout).catch(onError)
        highest = Math.max(highest, answer?.promised ?? 0)
        if (!answer?.hasData) silent.push(id)
        if (answer?.promised === ballot && answers.push(answer) && isQuorum(answers)) resolve({ answers, silent })
      }
      void Promise.all(voters.map(ask)).then(() => {
        const hasAllRunning = answers.length + stoppedCount === voters.length
        resolve(isForced && hasAllRunning ? { answers, silent } : { silent })
      })
    })

  for (let round = 1; round <= MAX_ROUNDS && link.layout === layout; round++) {
    const ballot = (Math.floor(highest / BALLOTS_PER_ROUND) + 1) * BALLOTS_PER_ROUND + link.randomId()
    let outcome = await gather(ballot, null)
    if (outcome.answers) {
      const earlier = outcome.answers.flatMap(({ accepted }) => accepted ?? []).sort((a, b) => b.ballot - a.ballot)
      const chosen = earlier[0]?.step ?? step
      outcome = await gather(ballot, chosen)
      if (outcome.answers) link.adopt(afterStep(layout, chosen))
    }
    if (link.layout !== layout) break
    if (highest <= ballot) return outcome.silent
    await link.pause(round * BACKOFF_MS * link.host.system.random())
  }
  return []
}
