/** Generates a random outage of one member, or a start or a replacement without one. */
import {
  type Between,
  type Choices,
  type Complication,
  type Outage,
  type PartialCase,
  SHORT_OUTAGE_MS,
} from './case.ts'

const MAX_NODES = 20
const MIN_OUTAGE_MS = 1000
const MAX_OUTAGE_MS = 30_000

export function randomCase(
  between: Between,
  { seed, isBalanced, random }: Choices,
  hasSecondFault: boolean,
): PartialCase {
  const oneOf = <const Item>(...items: Item[]): Item => items[between(0, items.length - 1)]!
  const size = random() < 0.03 ? MAX_NODES : oneOf(2, 2, 2, 3, 3, 4, 5, 5, 6)
  const kind = oneOf('slow', 'calm', 'outage', 'outage', 'outage', 'outage', 'outage', 'outage', 'outage', 'outage')
  if (kind === 'slow') {
    const transfer = { slowValueCount: between(20, 800), endingAfterMs: between(0, 4000) }
    // A sender's last message would wait behind the store, and delay the leave until the transfer has ended.
    return { ...transfer, size: 1, senderCount: 0, isBalanced: false, outage: undefined, ending: 'replace' }
  }
  if (kind === 'calm')
    return {
      size,
      dnsLagMs: isBalanced ? 0 : oneOf(0, between(1, 40_000)),
      outage: undefined,
      ending: oneOf('leave', 'crash', 'replace'),
      endingAfterMs: between(0, 2000),
      lateJoin: oneOf('plain', 'silent-seed', 'inbound'),
    }
  const outage: Outage = {
    protocol: oneOf('both', 'both', 'tcp', 'tcp', 'udp'),
    mode: oneOf('refuse', 'refuse', 'drop'),
    direction: oneOf('both', 'both', 'outbound', 'inbound'),
    isOneLink: random() < 0.15 && size > 2,
    durationMs: between(MIN_OUTAGE_MS, oneOf(SHORT_OUTAGE_MS, MAX_OUTAGE_MS)),
  }
  if (hasSecondFault) {
    const endingAfterMs = between(0, oneOf(outage.durationMs, 1000))
    const complication: Complication = {
      cutOffCount: size > 3 ? between(1, 2) : 1,
      stopping: oneOf('one cut off', 'all cut off', 'one other', 'all others'),
      subscribeAfterMs: oneOf(undefined, undefined, between(0, endingAfterMs / 2)),
    }
    return { size, outage, complication, ending: oneOf('leave', 'crash'), endingAfterMs }
  }
  const ending = oneOf('stay', 'stay', 'stay', 'leave', 'leave', 'crash')
  const endsAtVerdict = ending === 'stay' && seed % 3 === 1
  return { size, outage: { ...outage, endsAtVerdict }, ending, endingAfterMs: between(0, outage.durationMs) }
}
