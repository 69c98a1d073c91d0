/**
 * Deliberately planted bugs. Each is a faulty replacement for the code under test, and the fuzzer must detect it. This
 * shows that a run without findings is meaningful.
 */
import { ByteReader, DecodeError } from '@hearsay/encoding'
import type { StreamHandler } from '@hearsay/transport'
import { type DecodedPacket, decodePacket, StreamReader } from '@hearsay/wire'
import { MessageType } from '@hearsay/wire/src/messages.ts'
import { runConnections } from './connection-stage.ts'
import { runCosts } from './cost-stage.ts'
import { Finding, type FindingKind } from './finding.ts'
import { runPackets, type StageOptions } from './packet-stage.ts'
import { runStreams } from './stream-stage.ts'
import { real, type StreamSubject, type Subject } from './subject.ts'
import { runValues } from './value-stage.ts'

/** A planted bug, with the stage that must detect it and the accepted kinds of finding. */
interface Planted {
  readonly name: string
  readonly subject: () => Subject
  readonly stage: 'packets' | 'streams' | 'connections' | 'values' | 'samples'
  readonly found: readonly FindingKind[]
}

const withDecoder = (decode: Subject['decodePacket']): Subject => ({ ...real, decodePacket: decode })
const withStream = (make: (reader: StreamSubject) => StreamSubject): Subject => ({
  ...real,
  openStream: (options) => make(new StreamReader(options)),
})

/** Planted bug: allocates memory for a declared length before the data has arrived. */
function trusting(reader: StreamSubject): StreamSubject {
  let length = 0
  const start = new Uint8Array(64)
  return {
    push: (chunk) => {
      start.set(chunk.subarray(0, Math.max(0, start.length - length)), Math.min(length, start.length))
      length += chunk.length
      const key = Buffer.from(start.buffer).indexOf('UserMsgLen')
      if (key >= 0 && start[key + 10] === 0xd1) new Uint8Array(new ByteReader(start, key + 11).u16()).fill(1)
      if (key >= 0 && [0xce, 0xd2].includes(start[key + 10]!))
        new Uint8Array(new ByteReader(start, key + 11).u32() % 2 ** 31)
      reader.push(chunk)
    },
    end: () => reader.end(),
    next: () => reader.next(),
  }
}

/** Planted bug: throws a `TypeError` instead of a decode error for one unusual encoding. */
function escaping(payload: Uint8Array): DecodedPacket {
  const decoded = decodePacket(payload)
  if (payload[0] === MessageType.nack && payload[1] === 0xc0) throw new TypeError('planted')
  return decoded
}

/** Planted bug: lets a decode error escape from a stream reader. */
function escapingStream(reader: StreamSubject): StreamSubject {
  return {
    push: (chunk) => reader.push(chunk),
    end: () => reader.end(),
    next: () => {
      const result = reader.next()
      if (result.kind === 'failed' && result.drop.reason === 'compression')
        throw new DecodeError('malformed', 0, 'planted')
      return result
    },
  }
}

function leaking(): Subject {
  const kept: unknown[] = []
  return withDecoder((payload, limits) => {
    const decoded = decodePacket(payload, limits)
    kept.push(decoded)
    return decoded
  })
}

function leakingStreams(): Subject {
  const kept: unknown[] = []
  return withStream((reader) => {
    kept.push(reader)
    return reader
  })
}

/** Planted bug: reports a huge number of drops for nested compounds, as if each level were decoded repeatedly. */
function exploding(payload: Uint8Array): DecodedPacket {
  const { messages, drops } = decodePacket(payload)
  const isNested = payload[0] === MessageType.compound && drops.some(({ reason }) => reason === 'too-deep')
  return { messages, drops: isNested ? Array.from({ length: 100_000 }, () => drops[0]!) : drops }
}

/** Planted bug: pads a truncated packet with zeros. */
function generous(payload: Uint8Array): DecodedPacket {
  const first = decodePacket(payload)
  if (!first.drops.some(({ reason }) => reason === 'truncated')) return first
  const longer = new Uint8Array(payload.length + 4)
  longer.set(payload)
  return decodePacket(longer)
}

/** Planted bug: pads a truncated stream with zeros, and treats it as complete. */
function generousStream(reader: StreamSubject): StreamSubject {
  return {
    push: (chunk) => reader.push(chunk),
    end: () => {
      reader.push(new Uint8Array(4))
      reader.end()
    },
    next: () => reader.next(),
  }
}

/** Planted bug: loses chunks of three bytes, so that the result depends on chunk boundaries. */
function forgetful(reader: StreamSubject): StreamSubject {
  let first = true
  return {
    push: (chunk) => {
      if (first || chunk.length !== 3) reader.push(chunk)
      first = false
    },
    end: () => reader.end(),
    next: () => reader.next(),
  }
}

/** Planted bug: drops the last byte of every third chunk of a connection. */
function nibbled(handler: StreamHandler): StreamHandler {
  let pieces = 0
  return { ...handler, onData: (chunk) => handler.onData(++pieces % 3 === 0 ? chunk.subarray(0, -1) : chunk) }
}

function keptConnections(): Subject {
  const kept: unknown[] = []
  const keep = (handler: StreamHandler): StreamHandler => ({
    ...handler,
    onData: (chunk) => {
      kept.push(chunk.slice(), handler)
      handler.onData(chunk)
    },
  })
  return { ...real, streamHandler: keep }
}

/** Planted bug: throws on one particular byte value at one offset. */
const touchy = (handler: StreamHandler): StreamHandler => ({
  ...handler,
  onData: (chunk) => {
    if (chunk[5] === 250) throw new RangeError('planted')
    handler.onData(chunk)
  },
})

/** Planted bug: reads one byte past the range, which completes a truncated value. */
const overreading: Subject['decodeValue'] = (bytes, start, end, invalid) => {
  try {
    return real.decodeValue(bytes, start, end + 1, invalid)
  } catch {
    return real.decodeValue(bytes, start, end, invalid)
  }
}

/** Planted bug: reads a key that was mutated to `__proto__` under its original name, as a faulty key cache would. */
const confusingKeys: Subject['decodeValue'] = (bytes, start, end, invalid) => {
  const copy = Buffer.from(bytes)
  const at = copy.indexOf('__proto__')
  if (at >= 0) copy.write('__proto_^', at)
  return real.decodeValue(copy, start, end, invalid)
}

/** Planted bug: encodes an array of 16 elements with the header for shorter arrays. */
const miscounting: Subject['encodeValue'] = (value, path, invalid) => {
  const bytes = real.encodeValue(value, path, invalid)
  return Array.isArray(value) && value.length === 16 ? Uint8Array.of(0x90 | 16, ...bytes.subarray(3)) : bytes
}

const faults: readonly Planted[] = [
  {
    name: 'memory for what a length promises',
    subject: () => withStream(trusting),
    stage: 'samples',
    found: ['too-much'],
  },
  { name: 'an error that escapes', subject: () => withDecoder(escaping), stage: 'packets', found: ['escape'] },
  {
    name: 'an error that escapes from a stream',
    subject: () => withStream(escapingStream),
    stage: 'streams',
    found: ['escape'],
  },
  { name: 'packets that are kept', subject: leaking, stage: 'packets', found: ['growth'] },
  { name: 'streams that are kept', subject: leakingStreams, stage: 'streams', found: ['growth'] },
  { name: 'compounds that explode', subject: () => withDecoder(exploding), stage: 'packets', found: ['too-many'] },
  {
    name: 'a packet cut short that is read as whole',
    subject: () => withDecoder(generous),
    stage: 'packets',
    found: ['wrong-message'],
  },
  {
    name: 'a stream cut short that is read as whole',
    subject: () => withStream(generousStream),
    stage: 'streams',
    found: ['wrong-message'],
  },
  {
    name: 'a piece that gets lost',
    subject: () => withStream(forgetful),
    stage: 'streams',
    found: ['chunking', 'wrong-message'],
  },
  {
    name: 'a connection that loses bytes',
    subject: () => ({ ...real, streamHandler: nibbled }),
    stage: 'connections',
    found: ['chunking', 'wrong-message'],
  },
  {
    name: 'an error that escapes from a connection',
    subject: () => ({ ...real, streamHandler: touchy }),
    stage: 'connections',
    found: ['escape'],
  },
  { name: 'connections that are kept', subject: keptConnections, stage: 'connections', found: ['growth'] },
  {
    name: 'a value that is read beyond its range',
    subject: () => ({ ...real, decodeValue: overreading }),
    stage: 'values',
    found: ['wrong-message'],
  },
  {
    name: 'a key that is taken for a similar one',
    subject: () => ({ ...real, decodeValue: confusingKeys }),
    stage: 'values',
    found: ['wrong-message'],
  },
  {
    name: 'a wrong header at the edge of a form',
    subject: () => ({ ...real, encodeValue: miscounting }),
    stage: 'values',
    found: ['wrong-message'],
  },
]

const PACKETS = 100_000
const CHUNKS = 60_000
const CONNECTIONS = 20_000
const VALUES = 100_000

/**
 * Runs every planted bug, and prints a line for each. Returns true if each caused an expected finding and the real code
 * caused none.
 */
export async function runPlanted(seed: number, say: (line: string) => void): Promise<boolean> {
  let isShown = true
  const stageOf = (stage: Planted['stage'], subject: Subject): Promise<Finding | undefined> =>
    runStage({ seed, count: 0, untilMs: Number.POSITIVE_INFINITY, subject, say: () => {} }, stage)
  for (const stage of ['packets', 'streams', 'connections', 'values', 'samples'] as const) {
    const finding = await stageOf(stage, real)
    // A finding in the real code would also appear with each planted bug, and make the test meaningless.
    if (finding) isShown = false
    say(`without a fault, ${stage}: ${told(finding)}`)
  }
  for (const { name, subject, stage, found } of faults) {
    const finding = await stageOf(stage, subject())
    const isFound = finding !== undefined && found.includes(finding.kind)
    if (!isFound) isShown = false
    say(`${isFound ? 'found' : 'MISSED'}: ${name}: ${told(finding)}`)
  }
  say(isShown ? `all ${faults.length} faults were found` : 'NOT SHOWN: see above')
  return isShown
}

const told = (finding: Finding | undefined): string =>
  finding ? `${finding.kind}: ${finding.message.slice(0, 200)}` : 'nothing found'

async function runStage(options: StageOptions, stage: Planted['stage']): Promise<Finding | undefined> {
  try {
    if (stage === 'packets') runPackets({ ...options, count: PACKETS })
    else if (stage === 'streams') runStreams({ ...options, count: CHUNKS })
    else if (stage === 'connections') await runConnections({ ...options, count: CONNECTIONS })
    else if (stage === 'values') runValues({ ...options, count: VALUES })
    else return runCosts(options.subject, options.seed, ['samples']).findings[0]
    return undefined
  } catch (error) {
    if (error instanceof Finding) return error
    throw error
  }
}
