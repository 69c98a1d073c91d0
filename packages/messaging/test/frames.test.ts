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
