/** Cases in which a single safeguard prevents a loss or a false death. Random cases almost always have a second one. */
import type { Complication, Outage, OutageCase } from './case.ts'

type EdgeCase = Pick<OutageCase, 'size' | 'outage' | 'ending' | 'endingAfterMs'> & Partial<OutageCase>
type Between = (min: number, max: number) => number

const outageOf = (mode: Outage['mode'], protocol: Outage['protocol']): Outage => ({
  mode,
  protocol,
  direction: 'both',
  isOneLink: false,
  durationMs: 30_000,
})
const lateSubscribers: Complication = { cutOffCount: 1, stopping: 'one cut off', subscribeAfterMs: 0 }

export const edgeCases: readonly ((between: Between) => EdgeCase)[] = [
  // The leave message arrives, but the packets that report the sender's losses do not.
  (between) => ({
    size: between(2, 3),
    outage: outageOf('refuse', 'tcp'),
    ending: 'leave',
    endingAfterMs: between(0, 500),
    passingPackets: 'deaths',
  }),
  // The receiver sends nothing, so only its suspicion tells the outage from a crash.
  (between) => ({
    size: 2,
    outage: outageOf('drop', 'both'),
    ending: 'crash',
    endingAfterMs: between(3000, 5000),
    senderCount: 1,
  }),
  // Two members lose their network and each other, and only one returns.
  (between) => ({
    size: between(5, 6),
    outage: { ...outageOf('refuse', 'both'), durationMs: between(2000, 4000), splitsNeighbors: true },
    complication: { cutOffCount: 2, stopping: 'one cut off', subscribeAfterMs: undefined },
    ending: 'crash',
    endingAfterMs: between(1000, 2000),
  }),
  // A publisher without known subscribers awaits no acknowledgement that would reveal the outage.
  (between) => ({
    size: between(4, 6),
    outage: outageOf('drop', 'both'),
    complication: lateSubscribers,
    ending: 'crash',
    endingAfterMs: between(6000, 8000),
  }),
  (between) => ({
    size: between(2, 6),
    outage: outageOf('drop', 'both'),
    complication: lateSubscribers,
    ending: 'leave',
    endingAfterMs: between(0, 500),
    leaveTimeoutMs: between(500, 1500),
  }),
  // Accusations and refutations can travel only over TCP.
  (between) => ({
    size: between(3, 4),
    outage: { ...outageOf('refuse', 'both'), durationMs: between(5000, 30_000), isOneLink: between(0, 1) === 1 },
    complication: { cutOffCount: 1, stopping: 'one cut off', subscribeAfterMs: undefined },
    ending: 'stay',
    endingAfterMs: 0,
    passingPackets: 'none',
  }),
]
