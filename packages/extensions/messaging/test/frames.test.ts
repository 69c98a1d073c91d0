// Goal: a batch decodes to the frames that were written to it, even after its buffer has grown.
import { describe, expect, it } from 'vitest'
import { BatchWriter, type Frame, readFrames } from '../src/wire/frames.ts'
import { singly } from './members.ts'

const long = Uint8Array.from({ length: 5000 }, (_, index) => index % 251)
const frames: readonly Frame[] = [
  { kind: 'message', format: 1, body: long },
  { kind: 'request', id: 2, name: 'name', format: 1, body: long },
  { kind: 'answer', id: 3, format: 1, body: long },
  { kind: 'store', body: long },
]

const plain = (all: ReturnType<typeof singly>) =>
  all.map((each) => ('body' in each ? { ...each, body: [...each.body] } : each))

describe('a batch', () => {
  it.each(frames)('round-trips a large frame written after a small one: $kind', (frame) => {
    const writer = new BatchWriter(16)
    const first: Frame = { kind: 'store', body: Uint8Array.of(1) }
    writer.write(first)
    writer.write(frame)
    expect(plain(singly(readFrames(writer.finish())!.frames))).toEqual(plain([first, frame]))
  })

  it('decodes consecutive messages as one group, each with its own body', () => {
    const writer = new BatchWriter(16)
    const message = (fill: number, size: number): Frame => ({
      kind: 'message',
      format: fill,
      body: new Uint8Array(size).fill(fill),
    })
    const sent = [message(1, 0), message(2, 3), frames[3]!, message(3, 20_000), message(4, 1)]
    for (const each of sent) writer.write(each)
    const read = readFrames(writer.finish())!.frames
    expect(read.map((each) => (each.kind === 'messages' ? each.count : each.kind))).toEqual([2, 'store', 2])
    expect(plain(singly(read))).toEqual(plain(sent))
  })
})

describe('a gap frame', () => {
  it.each([
    ['0f00000000', { kind: 'gap' }],
    ['0f000000040d2f0001', { kind: 'gap', incarnation: 0x0d2f0001 }],
  ] as const)('is encoded as %s', (hex, frame) => {
    const writer = new BatchWriter(16)
    writer.write(frame)
    expect(Buffer.from(writer.finish()).toString('hex')).toBe(hex)
    expect(readFrames(Buffer.from(hex, 'hex'))?.frames).toEqual([frame])
  })
})

describe('a ring rules frame', () => {
  const frame = (kind: number, hex: string): string =>
    `${kind.toString(16).padStart(2, '0')}${(hex.length / 2).toString(16).padStart(8, '0')}${hex}`
  const read = (...parts: string[]) => readFrames(Buffer.from(parts.join(''), 'hex'))?.frames
  const KEY = '0000000100000002'
  const ONE_SECOND = '408f400000000000'
  const rules = (zones: string, timeout = ONE_SECOND) => frame(19, KEY + timeout + zones)
  const request = frame(2, '00000001020178')

  it.each([
    ['alone', [rules('0100000003')]],
    ['with the fields of a later version', [rules('0100000003ffff')]],
  ])('applies to the next request only, %s', (_, parts) => {
    expect(read(...parts, request, request)?.map((each) => 'ringKey' in each && each.ringKey)).toEqual([
      { ring: 1, token: 2, rules: { heartbeatTimeoutMs: 1000, excludedZones: [3] } },
      false,
    ])
  })

  it.each([
    ['no count', [rules(''), request]],
    ['fewer zones than its count', [rules('0200000003'), request]],
    ['65 zones', [rules(`41${'00000003'.repeat(65)}`), request]],
    ['a timeout of 0', [rules('00', '0000000000000000'), request]],
    ['a timeout of NaN', [rules('00', '7ff8000000000000'), request]],
    ['no request', [rules('00')]],
    ['another frame before the request', [rules('00'), frame(18, KEY), request]],
    ['a second one', [rules('00'), rules('00'), request]],
  ])('is malformed with %s', (_, parts) => expect(read(...parts)).toBeUndefined())
})
