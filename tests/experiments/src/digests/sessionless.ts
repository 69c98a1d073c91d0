/**
 * A case of the messaging simulation in which most pairs have a member without sessions. Each fault has traffic around
 * it, and lasts about as long as the timeouts that replace or close a connection.
 */
import { World } from '@hearsay/simulator'
import { pick } from '../harness/pick.ts'
import type { MessagingCase, Step } from '../messaging/case.ts'

const NODES = 3
const EPISODES = 8
const FAULTS = ['slow', 'slow', 'slow', 'drop', 'break', 'cut', 'busy', 'stall', 'doubt', 'crash'] as const
/** The longer pauses end while an idle connection is closing, or after it has closed. */
const PAUSES_MS = [3000, 10_000, 60_000, 65_000, 100_000]

export function drawSessionlessCase(seed: number): MessagingCase {
  const random = new World({ seed }).random('sessionless case')
  const below = (limit: number): number => Math.floor(random() * limit)
  const steps: Step[] = []

  function addTraffic(atMs: number, pair: { from: number; to: number }): void {
    const load = { atMs, count: pick(random, [1, 1, 3, 40]), sizeBytes: pick(random, [40, 40, 2000]) }
    const kind = pick(random, ['send', 'send', 'request', 'broadcast'])
    if (kind === 'broadcast') steps.push({ ...load, kind, node: pair.from })
    else if (kind === 'send') steps.push({ ...load, ...pair, kind, mixed: random() < 0.3, replies: random() < 0.3 })
    else {
      const limits = { timeoutMs: pick(random, [5000, 40_000]), abortMs: pick(random, [0, 0, 1, 2500]) }
      steps.push({ ...load, ...pair, ...limits, kind, name: pick(random, ['echo', 'work', 'never']) })
    }
  }

  for (let episode = 0, atMs = 1000; episode < EPISODES; episode++, atMs += pick(random, PAUSES_MS)) {
    const from = below(NODES)
    const to = (from + 1 + below(NODES - 1)) % NODES
    const kind = pick(random, FAULTS)
    const forMs = pick(random, [1000 + below(3000), 2000 + below(8000), 25_000 + below(20_000)])
    if (kind === 'crash') steps.push({ atMs, kind, node: to, downMs: forMs, silent: random() < 0.5 })
    else if (kind === 'busy' || kind === 'stall') steps.push({ atMs, kind, node: to, forMs })
    else if (kind === 'drop' || kind === 'break') steps.push({ atMs, kind, from, to })
    else steps.push({ atMs, kind, from, to, forMs })
    // Only a full inbox makes the receiver withhold its acknowledgements.
    if (kind === 'busy')
      steps.push({ atMs, kind: 'send', from, to, count: 100, sizeBytes: 60_000, mixed: false, replies: false })
    // When both sides dial at once, the pair has two connections.
    for (const pair of random() < 0.5
      ? [{ from, to }]
      : [
          { from, to },
          { from: to, to: from },
        ]) {
      addTraffic(atMs - 900, pair)
      for (let count = 0; count < 5; count++) addTraffic(atMs - 100 + below(2 * forMs), pair)
    }
  }
  return {
    seed,
    nodes: NODES,
    others: [],
    older: pick(random, [[0], [0], [0, 1]]),
    latencyMs: pick(random, [1, 100, 100, 700, 2500]),
    pieceBytes: 65_536,
    encrypts: false,
    steps: steps.sort((a, b) => a.atMs - b.atMs),
  }
}
