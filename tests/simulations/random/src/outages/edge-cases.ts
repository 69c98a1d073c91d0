/** Cases in which a single safeguard prevents a loss or a false death. Random cases almost always have a second one. */
import type { Between, Complication, Outage, PartialCase, Scenario } from './case.ts'

const outageOf = (mode: Outage['mode'], protocol: Outage['protocol']): Outage => ({
  mode,
  protocol,
  direction: 'both',
  isOneLink: false,
  durationMs: 30_000,
})
const lateSubscribers: Complication = { cutOffCount: 1, stopping: 'one cut off', subscribeAfterMs: 0 }

export const edgeCases = {
  // The leave message arrives, but the packets that report the sender's losses do not.
  'lost-loss-report': (between) => ({
    size: between(2, 3),
    outage: outageOf('refuse', 'tcp'),
    ending: 'leave',
    endingAfterMs: between(0, 500),
    passingPackets: 'deaths',
  }),
  // Accusations and refutations can travel only over TCP.
  'no-udp': (between) => ({
    size: between(3, 4),
    outage: { ...outageOf('refuse', 'both'), durationMs: between(5000, 30_000), isOneLink: between(0, 1) === 1 },
    complication: { cutOffCount: 1, stopping: 'one cut off', subscribeAfterMs: undefined },
    ending: 'stay',
    endingAfterMs: 0,
    passingPackets: 'none',
  }),
} satisfies Record<string, Scenario>

const staying = { ending: 'stay', endingAfterMs: 0 } as const
const cutOff = (cutOffCount: number, stopping: Complication['stopping'] = 'one other'): Complication => ({
  cutOffCount,
  stopping,
  subscribeAfterMs: undefined,
})
const totalOutage = (between: Between, durationMs: number): Outage => ({
  ...outageOf(between(0, 1) === 1 ? 'drop' : 'refuse', 'both'),
  durationMs,
})
const blackhole = (durationMs: number): Outage => ({
  ...outageOf('drop', 'both'),
  direction: 'outbound',
  isBlackhole: true,
  durationMs,
})

/** Cases without a reliable witness: the other members are Go programs, have just joined, or stop too. */
export const witnessCases = {
  // A suspicion from the outage times out just after it, and Go members would accept the verdict.
  'late-verdict': (between) => ({ ...staying, size: 1, goCount: 2, outage: totalOutage(between, between(4000, 7000)) }),
  // The members of a minority confirm each other's suspicions.
  'minority-verdict': () => ({
    ...staying,
    size: 3,
    goCount: 4,
    outage: { ...outageOf('drop', 'both'), endsAtVerdict: true },
    complication: cutOff(3),
  }),
  // A writer, or a publisher without known subscribers, reaches only Go members when it leaves.
  'leave-among-go': (between) => ({
    size: 2,
    goCount: 3,
    outage: totalOutage(between, 30_000),
    complication: { ...cutOff(1), subscribeAfterMs: between(0, 1) === 1 ? 0 : undefined },
    ending: 'leave',
    endingAfterMs: between(0, 1) * between(0, 5000),
  }),
  // A one-way outage may outlast the verdicts of both sides, and every member keeps running.
  blackhole: (between) => ({ ...staying, size: 3, outage: blackhole(between(5000, 30_000)) }),
  // Half of the hosts vanish, so the verdicts of the survivors stay local.
  'half-vanish': () => ({
    size: 10,
    senderCount: 0,
    outage: outageOf('drop', 'both'),
    complication: cutOff(5, 'all cut off'),
    ending: 'crash',
    endingAfterMs: 0,
    detectionLimitMs: 15_000,
  }),
} satisfies Record<string, Scenario>

/** A member crashes, and restarts at a new address while its peers still list the old one. The network never fails. */
export const movedCase = (between: Between): PartialCase => ({
  size: between(2, 4),
  senderCount: 0,
  outage: undefined,
  ending: 'crash',
  endingAfterMs: 0,
  restartAfterMs: between(100, between(0, 1) === 1 ? 900 : 4000),
  movedEnding: between(0, 1) === 1 ? 'leave' : 'crash',
})

const untilVerdict = {
  ...staying,
  senderCount: 0,
  outage: { ...outageOf('drop', 'both'), durationMs: 60_000, endsAtVerdict: true },
}
const lastMessage = (between: Between) =>
  ({ delayMs: between(20, 300), ending: between(0, 1) === 1 ? 'leave' : 'crash' }) as const

/** The network works again, but member lists and subscription tables have not caught up. */
export const healCases = {
  // The outage ends just as a verdict is gossiped, to members that do not verify it or to members that do.
  'verdict-to-go': () => ({ ...untilVerdict, size: 1, goCount: 2 }),
  'verdict-to-many-go': () => ({ ...untilVerdict, size: 1, goCount: 48 }),
  'verdict-from-go': () => ({ ...untilVerdict, size: 2, goCount: 1, isGoCutOff: true }),
  'go-minority': (between) => ({
    ...staying,
    senderCount: 0,
    size: 7,
    goCount: 2,
    isGoCutOff: true,
    outage: totalOutage(between, between(5000, 7000)),
  }),
  'job-after-heal': (between) => ({
    ...staying,
    senderCount: 0,
    size: between(3, 5),
    outage: totalOutage(between, between(2000, 5000)),
    afterHeal: { ...lastMessage(between), sender: 'job', channel: between(0, 2) === 0 ? 'topic' : 'broadcast' },
  }),
  'publish-after-heal': (between) => ({
    ...staying,
    senderCount: 0,
    size: between(3, 5),
    outage: { ...outageOf('refuse', 'tcp'), durationMs: between(20, between(0, 1) === 1 ? 200 : 8000) },
    complication: lateSubscribers,
    afterHeal: { ...lastMessage(between), sender: 'member', channel: 'topic' },
  }),
} satisfies Record<string, Scenario>

/** A single replica leaves while a proxy delays its successor's request. */
export const lateRequestCase = (between: Between): PartialCase => ({
  size: 1,
  slowValueCount: between(1, 100),
  requestLagMs: between(100, 1500),
  outage: undefined,
  ending: 'replace',
  endingAfterMs: 50,
})

/** Refusals end at about the time at which the affected member would declare the others dead. */
export const recoveryCase = (between: Between): PartialCase => ({
  ...staying,
  size: 4,
  senderCount: 0,
  outage: { ...outageOf('refuse', 'both'), durationMs: between(6000, 7000) },
})
