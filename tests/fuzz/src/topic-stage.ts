/** Fuzzes topic message frames and subscription updates, intact and damaged, from an independent encoder. */
import { isDeepStrictEqual } from 'node:util'
import { decodeUpdate, filterFrame, TopicReader } from '@hearsay/messaging/src/topics/wire.ts'
import { frame } from './connection-source.ts'
import { Damage } from './damage.ts'
import { Finding, type FindingKind } from './finding.ts'
import { Flatness } from './flatness.ts'
import { bigEndian, concat } from './forms.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'

const TOPIC_FRAME = 20
/** Padding after each input, so that a decoder that reads out of bounds finds a plausible continuation. */
const MARGIN = new Uint8Array(300).fill(1)
const names = ['a', 'room/42', 'café/😀', '__proto__', 'x'.repeat(255)]

interface Message {
  readonly topic: string
  readonly format: number
  readonly headers: readonly (readonly [string, string])[]
  readonly body: string
}

/** Runs the topic stage, and returns the report lines. Throws a `Finding` on failure. */
export function runTopics({ seed, count, untilMs, say }: StageOptions): readonly string[] {
  const random = new Random(seed)
  const damage = new Damage(random)
  const progress = new Progress('frames and updates', say)
  const flatness = new Flatness('topics', count)
  const spoil = (bytes: Uint8Array): Uint8Array => damage[random.pick(['flip', 'lie', 'stretch'] as const)](bytes)
  let done = 0
  for (; done < count && performance.now() < untilMs; done++) {
    const messages = Array.from({ length: 1 + random.below(6) }, () => randomMessage(random))
    const content = encodeMessages(messages)
    expectSame(readMessages(content), { messages, isMalformed: false }, content)
    const cut = damage.cut(content)
    const prefix = readMessages(cut).messages
    expectSame(prefix, messages.slice(0, Math.min(prefix.length, messages.length - 1)), cut)
    const wanted = random.pick(names)
    const filtered = filterFrame(frame(TOPIC_FRAME, content), (topic) => topic === wanted)
    const expected = messages.filter(({ topic }) => topic === wanted)
    expectSame(filtered ? readMessages(filtered.subarray(5)).messages : [], expected, content)
    progress.count(readMessages(spoil(content)).isMalformed ? 'damaged frame rejected' : 'damaged frame read')

    const flags = random.below(16)
    const changes = Array.from({ length: random.below(6) }, () => [random.pick(names), random.below(3)] as const)
    const update = concat(
      Uint8Array.of(flags),
      ...changes.flatMap(([name, state]) => [Uint8Array.of(state), sized(name, 1)]),
    )
    expectSame(readUpdate(update), { flags, changes }, update)
    progress.count(readUpdate(spoil(update)) ? 'damaged update read' : 'damaged update rejected')
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}

const randomMessage = (random: Random): Message => ({
  topic: random.pick(names),
  format: random.below(4),
  headers: Array.from({ length: random.below(3) }, (_, index) => [`h${index}`, 'é'.repeat(random.below(9))]),
  body: Buffer.from(random.bytes(random.below(40))).toString('hex'),
})

const sized = (text: string, lengthBytes: 1 | 2): Uint8Array =>
  concat(bigEndian(Buffer.byteLength(text), lengthBytes), Buffer.from(text))

function encodeMessages(messages: readonly Message[]): Uint8Array {
  const encoded = messages.flatMap(({ topic, format, headers, body }, index) => {
    const fields = headers.flatMap(([name, value]) => [sized(name, 1), sized(value, 2)])
    const content = concat(
      ...(fields.length > 0 ? [Uint8Array.of(headers.length), ...fields] : []),
      Buffer.from(body, 'hex'),
    )
    const name = sized(topic === messages[index - 1]?.topic ? '' : topic, 1)
    return [Uint8Array.of(format + (fields.length > 0 ? 128 : 0)), name, bigEndian(content.length, 4), content]
  })
  return concat(...encoded)
}

function readMessages(input: Uint8Array): { readonly messages: readonly Message[]; readonly isMalformed: boolean } {
  const reader = new TopicReader(embedded(input))
  const messages: Message[] = []
  while (guarded(() => reader.next(), input)) {
    const { topic, format, headers, bytes, start, end } = reader
    if (topic === '' || start > end || end > input.length) fail('odd-outcome', 'a message is outside its frame', input)
    const body = Buffer.from(bytes.subarray(start, end)).toString('hex')
    if (6 * messages.push({ topic, format, headers: Object.entries(headers), body }) > input.length)
      fail('too-many', 'a frame has more messages than fit into it', input)
  }
  return { messages, isMalformed: reader.isMalformed }
}

function readUpdate(input: Uint8Array): ReturnType<typeof decodeUpdate> {
  const update = guarded(() => decodeUpdate(embedded(input)), input)
  const leastBytes = update?.changes.reduce((sum, [topic]) => sum + 2 + topic.length, 1) ?? 0
  if (leastBytes > input.length || update?.changes.some(([topic, state]) => topic === '' || state > 2))
    fail('odd-outcome', 'an update has a change that was not sent', input)
  return update
}

const embedded = (input: Uint8Array): Uint8Array => concat(input, MARGIN).subarray(0, input.length)

function guarded<T>(decode: () => T, input: Uint8Array): T {
  try {
    return decode()
  } catch (error) {
    return fail('escape', `a decoder threw ${error}`, input)
  }
}

function expectSame(actual: unknown, expected: unknown, input: Uint8Array): void {
  if (!isDeepStrictEqual(actual, expected)) fail('wrong-message', 'what was read is not what was sent', input)
}

function fail(kind: FindingKind, message: string, input: Uint8Array): never {
  throw new Finding(kind, `${message} (${Buffer.from(input).toString('hex')})`)
}
