/** Checks that the cost of a connection is linear: twice the bytes may take little more than twice the work. */
import { frame, message, request } from './connection-source.ts'
import { Victim } from './connection-stage.ts'
import { Finding } from './finding.ts'
import { bigEndian, concat } from './forms.ts'
import { type Cost, measure } from './meter.ts'
import type { Subject } from './subject.ts'

/** Maximum factor by which the work may grow when the input doubles, as in cost-stage.ts. */
const MAX_DOUBLING = 2.5
const SMALL_BYTES = 100_000
const MAX_ALLOCATED_PER_BYTE = 16

const none = new Uint8Array(0)
const repeated = (count: number, make: (index: number) => Uint8Array): Uint8Array =>
  concat(...Array.from({ length: count }, (_, index) => make(index)))
const plain = (frames: Uint8Array): Uint8Array => concat(Uint8Array.of(0), bigEndian(frames.length, 4), frames)

const cases: readonly {
  readonly name: string
  readonly pieceBytes: number
  readonly make: (size: number) => Uint8Array
}[] = [
  {
    name: 'a long message, in small pieces',
    pieceBytes: 16,
    make: (size) => plain(message(new Uint8Array(64 * size))),
  },
  { name: 'a batch of the smallest frames', pieceBytes: 4096, make: (size) => plain(repeated(size, () => frame(8))) },
  {
    name: 'batches of one small frame, byte by byte',
    pieceBytes: 1,
    make: (size) => repeated(size, () => plain(message(none))),
  },
  {
    name: 'answers to nothing',
    pieceBytes: 4096,
    make: (size) => plain(repeated(size, (index) => frame(3, bigEndian(index, 4), Uint8Array.of(0)))),
  },
  {
    name: 'one request again and again',
    pieceBytes: 4096,
    make: (size) => plain(repeated(size, () => request(1, 'wait', none))),
  },
  {
    name: 'requests without a handler',
    pieceBytes: 4096,
    make: (size) => plain(repeated(size, (index) => request(index + 1, 'nothing', none))),
  },
]

const SIZE = 4000

/** Returns a report line for each case. Violations are thrown inside `attempt`. */
export function connectionCosts(subject: Subject, attempt: (check: () => void) => void): readonly string[] {
  const lines: string[] = []
  for (const { name, pieceBytes, make } of cases)
    attempt(() => {
      const work = (input: Uint8Array): Cost => {
        const { handler } = new Victim(subject, []).open('stranger').line
        return measure(() => {
          for (let at = 0; at < input.length; at += pieceBytes) handler!.onData(input.subarray(at, at + pieceBytes))
        }).cost
      }
      const input = make(2 * SIZE)
      const [once, twice] = [work(make(SIZE)), work(input)]
      const told = `a connection with ${name}: ${once.allocatedBytes} bytes allocated, ${once.steps} steps; twice as long: ${twice.allocatedBytes} and ${twice.steps}`
      lines.push(told)
      const isSteep = (['allocatedBytes', 'steps'] as const).some(
        (each) => twice[each] > SMALL_BYTES && twice[each] > MAX_DOUBLING * once[each],
      )
      if (isSteep || twice.allocatedBytes > MAX_ALLOCATED_PER_BYTE * input.length + SMALL_BYTES)
        throw new Finding('too-much', told)
    })
  return lines
}
