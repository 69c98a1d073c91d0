/** A member becomes ready before it has joined, because its proxy starts late. Another member sends meanwhile. */
import { advance, finish } from '../nodes/time.ts'
import type { OutageCase } from './case.ts'
import type { Churn, ChurnOutcome, Stage } from './churn.ts'

type LoneStartCase = Omit<OutageCase, 'seed' | 'maxDelayMs' | 'slowValueCount' | 'dnsLagMs'>

export interface LoneStart extends Pick<Churn, 'channel' | 'sendAtMs'> {
  /** Whether the member that starts alone is the sender. */
  readonly isSender: boolean
}

/** Longer than a crashed sender takes to be declared dead, and the seed to be retried. */
const SETTLING_MS = 60_000

export function loneStartCase(between: (min: number, max: number) => number): LoneStartCase {
  const sendAtMs = between(10, between(0, 1) === 1 ? 900 : 10_000)
  const isSender = between(0, 5) === 0
  return {
    size: between(2, 4),
    isBalanced: false,
    senderCount: 0,
    loneStart: { channel: between(0, 1) === 1 ? 'topic' : 'broadcast', sendAtMs, isSender },
    outage: {
      ...{ protocol: 'both', mode: 'refuse', direction: 'both', isOneLink: false },
      durationMs: sendAtMs + between(100, between(0, 1) === 1 ? 1000 : 20_000),
    },
    ending: ([isSender ? 'crash' : 'stay', 'leave', 'crash'] as const)[between(0, 2)]!,
    endingAfterMs: 0,
  }
}

export async function runLoneStart(each: OutageCase, lone: LoneStart, stage: Stage): Promise<ChurnOutcome> {
  const { world, proxies, replicas, start, addressOf } = stage
  const { address } = replicas[0]!
  proxies.set({ ...each.outage!, addresses: [addressOf('loner')], peer: address })
  const loner = await finish(world, 'a start', start('loner', address, false))
  await advance(world, lone.sendAtMs)
  const sender = lone.isSender ? loner : replicas.at(-1)!
  await finish(world, 'a message', sender.send(lone.channel))
  if (each.ending === 'crash') sender.crash()
  if (each.ending === 'leave') await finish(world, 'a leave', sender.leave(undefined, true))
  await advance(world, each.outage!.durationMs - lone.sendAtMs)
  proxies.set(undefined)
  await advance(world, SETTLING_MS)
  return lone.isSender ? { sender, near: [loner], far: replicas } : { sender, near: replicas, far: [loner] }
}
