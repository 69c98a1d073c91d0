/**
 * Checks upper bounds on the counted cost of one packet or stream. The known worst cases run first, then a sample of
 * generated inputs.
 */
import { MAX_DECOMPRESSED_BYTES } from '@hearsay/wire/src/limits.ts'
import { connectionCosts } from './connection-cost.ts'
import { type CostCase, packetCases, streamCases } from './cost-cases.ts'
import { Finding } from './finding.ts'
import { machineCosts } from './machine-cost.ts'
import { type Cost, measure } from './meter.ts'
import { checkPacket } from './packet-check.ts'
import { type HostilePacket, PacketSource, receivers } from './packet-source.ts'
import { Random } from './random.ts'
import { checkStream } from './stream-check.ts'
import { StreamSource } from './stream-source.ts'
import type { Subject } from './subject.ts'

/**
 * Allocation limit for decompression. A doubling buffer allocates twice its final size in total, and one more copy is
 * allowed.
 */
const MAX_EXPANSION_ALLOCATED_BYTES = 3 * MAX_DECOMPRESSED_BYTES
/** Maximum bytes allocated per input byte, for input that is not compressed. */
const MAX_ALLOCATED_PER_BYTE = 16
/** Maximum cursor steps per readable byte. */
const MAX_STEPS_PER_BYTE = 8
/**
 * Maximum text decoder exceptions per message or drop. A few per message are acceptable, but one per character is not.
 */
const MAX_TEXT_FAILURES_PER_OUTCOME = 4
/** Maximum factor by which the work may grow when the stream doubles in length. */
const MAX_DOUBLING = 2.5
/** Step count below which the work is too small to compare. */
const SMALL_STEPS = 1000
/** Upper bound, with a margin, on the decompressed size of generated streams other than compression bombs. */
const SMALL_EXPANSION_BYTES = 512 * 1024
/** Number of generated packets whose cost is measured. */
const SAMPLED_PACKETS = 4000
const SAMPLED_STREAMS = 4000

/** Returns the report lines and all findings. The stage continues after a finding. */
export function runCosts(
  subject: Subject,
  seed: number,
  parts: readonly ('table' | 'samples')[] = ['table', 'samples'],
): { readonly lines: string[]; readonly findings: Finding[] } {
  const lines: string[] = []
  const findings: Finding[] = []
  const attempt = (check: () => void): void => {
    try {
      check()
    } catch (error) {
      if (!(error instanceof Finding)) throw error
      findings.push(error)
    }
  }
  if (parts.includes('table')) {
    for (const make of packetCases) attempt(() => packetCase(subject, make(), lines))
    for (const make of streamCases) attempt(() => streamPair(subject, make(), lines))
    lines.push(...machineCosts(attempt), ...connectionCosts(subject, attempt))
  }
  if (parts.includes('samples')) {
    attempt(() => samplePackets(subject, seed))
    attempt(() => sampleStreams(subject, seed))
  }
  return { lines, findings }
}

function packetCase(subject: Subject, { name, input }: CostCase, lines: string[]): void {
  const packet: HostilePacket = { kind: 'bomb', bytes: input, receiver: receivers.plain, sent: undefined, whole: false }
  const startedMs = performance.now()
  const evidence = { stage: 'packets', input, as: 'plain' }
  const { cost, result } = measure(() => subject.decodePacket(input))
  const tookMs = performance.now() - startedMs
  const outcomes = result.messages.length + result.drops.length
  lines.push(
    `${name}: ${input.length} bytes, ${outcomes} outcomes, ${told(cost)}, about ${tookMs.toFixed(0)} ms measured`,
  )
  judge(cost, input.length, outcomes, MAX_EXPANSION_ALLOCATED_BYTES, (message) => {
    throw new Finding('too-much', `${name}: ${message}`, evidence)
  })
  checkPacket({ ...subject, decodePacket: () => result }, packet)
}

function streamPair(subject: Subject, [once, twice]: readonly [CostCase, CostCase], lines: string[]): void {
  const [first, second] = [readPieces(subject, once), readPieces(subject, twice)]
  lines.push(`${once.name}: ${once.input.length} bytes, ${told(first)}; twice as long: ${told(second)}`)
  const evidence = { stage: 'streams', input: once.input.subarray(0, 4000), as: 'acceptor plain' }
  if (second.steps > SMALL_STEPS && second.steps > MAX_DOUBLING * first.steps)
    throw new Finding('too-much', `${once.name}: ${told(first)}, but twice as long: ${told(second)}`, evidence)
  judge(second, twice.input.length, 1, MAX_ALLOCATED_PER_BYTE * twice.input.length, (message) => {
    throw new Finding('too-much', `${twice.name}: ${message}`, evidence)
  })
}

function readPieces(subject: Subject, { input, pieceBytes = input.length }: CostCase): Cost {
  const { name: _name, ...options } = input[0] === 10 ? { ...receivers.sealed, label: '' } : receivers.plain
  return measure(() => {
    const reader = subject.openStream({ role: 'acceptor', ...options })
    for (let at = 0; at < input.length; at += pieceBytes) {
      reader.push(input.subarray(at, at + pieceBytes))
      reader.next()
    }
  }).cost
}

/** Measures generated packets. A false length field must not cause a large allocation. */
function samplePackets(subject: Subject, seed: number): void {
  const packets = new PacketSource(new Random(seed), Number.MAX_SAFE_INTEGER)
  for (let index = 0; index < SAMPLED_PACKETS; index++) {
    const packet = packets.next()
    const { cost, result } = measure(() => checkPacket(subject, packet))
    const outcomes = result.messages.length + result.drops.length
    judge(cost, packet.bytes.length, outcomes, MAX_EXPANSION_ALLOCATED_BYTES, (message) => {
      const evidence = { stage: 'packets', input: packet.bytes, as: packet.receiver.name }
      throw new Finding('too-much', `a ${packet.kind} packet: ${message}`, evidence)
    })
  }
}

function sampleStreams(subject: Subject, seed: number): void {
  const streams = new StreamSource(new Random(seed))
  for (let index = 0; index < SAMPLED_STREAMS; index++) {
    const stream = streams.next()
    const { cost } = measure(() => checkStream(subject, stream, false))
    judge(
      cost,
      stream.bytes.length,
      1,
      stream.kind === 'bomb' ? MAX_EXPANSION_ALLOCATED_BYTES : SMALL_EXPANSION_BYTES,
      (message) => {
        const evidence = { stage: 'streams', input: stream.bytes, as: stream.as }
        throw new Finding('too-much', `a ${stream.kind} stream: ${message}`, evidence)
      },
    )
  }
}

function judge(
  cost: Cost,
  sizeBytes: number,
  outcomes: number,
  mayAllocate: number,
  fail: (message: string) => void,
): void {
  const available = sizeBytes + cost.allocatedBytes
  if (cost.allocatedBytes > mayAllocate + MAX_ALLOCATED_PER_BYTE * sizeBytes)
    fail(`${cost.allocatedBytes} bytes were allocated for ${sizeBytes}`)
  if (cost.steps > MAX_STEPS_PER_BYTE * (available + 100)) fail(`${cost.steps} steps for ${available} bytes`)
  if (cost.textFailures > MAX_TEXT_FAILURES_PER_OUTCOME * (outcomes + 1))
    fail(`${cost.textFailures} exceptions of the text decoder for ${outcomes} outcomes`)
}

const told = ({ allocatedBytes, steps, textFailures }: Cost): string =>
  `${allocatedBytes} bytes allocated, ${steps} steps${textFailures > 0 ? `, ${textFailures} text exceptions` : ''}`
