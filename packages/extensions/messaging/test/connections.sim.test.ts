// Goal: every peer fault is counted, and memory stays bounded. Method: handwritten batches are fed into the state
// machine.
import { describe, expect, it } from 'vitest'
import { Connections, MAX_CONNECTIONS_PER_MEMBER } from '../src/sessions/connections.ts'
import type { ConnectionsEffect } from '../src/sessions/inputs-effects.ts'
import { MAX_WAITING_BYTES } from '../src/sessions/outbox.ts'
import { BatchWriter, type ControlFrame, type Frame, MAX_FRAMES_PER_BATCH, readFrames } from '../src/wire/frames.ts'
import { singly } from './members.ts'

type Effect = ConnectionsEffect<string>

const batch = (...frames: readonly (Frame | ControlFrame)[]): Uint8Array => {
  const writer = new BatchWriter(64)
  for (const frame of frames) writer.write(frame)
  return writer.finish()
}
const message = (text: string, format = 0): Frame => ({ kind: 'message', format, body: Buffer.from(text) })
const request = (id: number): Frame => ({ kind: 'request', id, name: 'x', format: 0, body: Buffer.from('?') })

/** A member with connections to `b`. */
class Alone {
  readonly machine = new Connections<string>()
  now = 0

  do(input: Parameters<Connections<string>['handle']>[0]): readonly Effect[] {
    return this.machine.handle(input, this.now)
  }

  open(connection: number, { run = 'run', attempt = undefined as number | undefined } = {}): readonly Effect[] {
    return this.do({ kind: 'opened', connection, member: 'b', run, attempt })
  }

  /** Flushes, and returns the frames written to `b`. */
  flush() {
    const written = this.do({ kind: 'flush' }).flatMap((effect) => (effect.kind === 'write' ? effect.batches : []))
    return written.flatMap((bytes) => singly(readFrames(bytes)!.frames))
  }

  get(connection: number, ...frames: readonly (Frame | ControlFrame)[]): readonly Effect[] {
    return this.do({ kind: 'batch', connection, bytes: batch(...frames) })
  }
}

const closes = (effects: readonly Effect[]) =>
  effects.flatMap((effect) => (effect.kind === 'close' ? [[effect.connection, effect.reason]] : []))
const texts = (effects: readonly Effect[]) =>
  effects.flatMap((effect) =>
    effect.kind === 'frames'
      ? singly(effect.frames).map((frame) => ('body' in frame ? Buffer.from(frame.body).toString() : frame.kind))
      : [],
  )
const ignored = (effects: readonly Effect[]) =>
  effects.flatMap((effect) => (effect.kind === 'ignored' ? [[effect.reason, effect.count]] : []))

describe('a connection', () => {
  it('is closed when the cumulative acknowledgement covers unsent batches or decreases', () => {
    const each = new Alone()
    each.open(1)
    expect(closes(each.get(1, { kind: 'taken', count: 1 }))).toEqual([[1, 'malformed']])
    each.open(2)
    each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' })
    each.flush()
    expect(each.get(2, { kind: 'taken', count: 1 })).toEqual([{ kind: 'taken', calls: ['x'] }])
    expect(closes(each.get(2, { kind: 'taken', count: 0 }))).toEqual([[2, 'malformed']])
  })

  it('ignores and counts unknown frames, unexpected answers and duplicate requests', () => {
    const each = new Alone()
    each.open(1)
    const unknown = batch(message('x'))
    unknown[0] = 77
    expect(ignored(each.do({ kind: 'batch', connection: 1, bytes: unknown }))).toEqual([['frame-unknown', 1]])
    const stray: Frame = { kind: 'answer', id: 5, format: 0, body: Buffer.from('!') }
    const effects = each.get(1, stray, request(1), request(1), stray, message('y'))
    expect(ignored(effects)).toEqual([
      ['answer-unknown', 2],
      ['request-repeated', 1],
    ])
    expect(texts(effects)).toEqual(['?', 'y'])
  })

  it('is closed when a batch exceeds the frame limit', () => {
    const each = new Alone()
    each.open(1)
    const many = Array.from({ length: MAX_FRAMES_PER_BATCH }, () => message(''))
    expect(closes(each.get(1, ...many))).toEqual([])
    expect(closes(each.get(1, ...many, message('')))).toEqual([[1, 'malformed']])
  })

  it('replaces answers with errors when the peer does not read, and is closed when the errors exceed the queue limit', () => {
    const each = new Alone()
    each.open(1)
    const body = new Uint8Array(MAX_WAITING_BYTES / 4)
    const asked = (id: number) => each.get(1, request(id)).find((effect) => effect.kind === 'frames')!.session
    const answer = (id: number) =>
      each.do({ kind: 'answer', session: asked(id), frame: { kind: 'answer', id, format: 0, body } })
    for (let id = 1; id <= 6; id++) expect(closes(answer(id))).toEqual([])
    each.flush()
    let id = 7
    let ended: unknown[] = []
    const text = 'x'.repeat(4096)
    for (; ended.length === 0 && id < 100_000; id++) {
      const frame = { kind: 'failure', id, code: text, cause: text, message: text } as const
      ended = closes(each.do({ kind: 'answer', session: asked(id), frame }))
    }
    expect(ended).toEqual([[1, 'stalled']])
    expect(id * 3 * text.length).toBeLessThan(2 * MAX_WAITING_BYTES)
  })
})

describe('a connection without acknowledgements', () => {
  /** Returns the time after which a connection with an unacknowledged message is closed. */
  const endsAfterMs = (sizeBytes: number) => {
    const each = new Alone()
    each.open(1)
    each.do({ kind: 'send', member: 'b', frame: { kind: 'store', body: new Uint8Array(sizeBytes) }, call: 'x' })
    each.flush()
    while (closes(each.do({ kind: 'deadline' })).length === 0) each.now += 1000
    return each.now
  }

  it('is closed after 30 s', () => {
    expect(endsAfterMs(100)).toBeLessThanOrEqual(35_000)
    expect(endsAfterMs(20_000_000)).toBeLessThanOrEqual(35_000)
  })

  it('is not closed when the local process was paused', () => {
    const each = new Alone()
    each.open(1)
    each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' })
    each.flush()
    each.now = 100_000
    expect(closes(each.do({ kind: 'deadline' }))).toEqual([])
    expect(each.get(1, { kind: 'taken', count: 1 })).toEqual([{ kind: 'taken', calls: ['x'] }])
  })
})

describe('a connection with an unanswered request', () => {
  it('is closed unless the peer acknowledges keepalives', () => {
    const each = new Alone()
    each.open(1)
    each.do({ kind: 'send', member: 'b', frame: request(1), call: 'x' })
    each.flush()
    each.get(1, { kind: 'taken', count: 1 })
    const written: string[] = []
    for (let confirmed = 1; each.now < 600_000; each.now += 1000) {
      expect(closes(each.do({ kind: 'deadline' }))).toEqual([])
      for (const { kind } of each.flush()) {
        written.push(kind)
        each.get(1, { kind: 'taken', count: ++confirmed })
      }
    }
    expect(new Set(written)).toEqual(new Set(['cancel']))
    expect(written.length).toBeLessThanOrEqual(600 / 2)
    let ended: unknown[] = []
    for (const since = each.now; ended.length === 0 && each.now < since + 40_000; each.now += 1000) {
      const effects = each.do({ kind: 'deadline' })
      ended = closes(effects)
      if (ended.length > 0) expect(effects.find(({ kind }) => kind === 'lost')).toMatchObject({ asked: [1] })
      each.flush()
    }
    expect(ended).toEqual([[1, 'stalled']])
  })
})

describe('multiple connections to one member', () => {
  it('closes the old connection and fails its calls when the member restarts', () => {
    const each = new Alone()
    each.open(1, { run: 'first' })
    each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' })
    each.flush()
    const effects = each.open(2, { run: 'second' })
    expect(closes(effects)).toEqual([[1, 'replaced']])
    expect(effects.filter(({ kind }) => kind === 'not-taken')).toMatchObject([{ calls: ['x'] }])
    each.do({ kind: 'send', member: 'b', frame: message('y') })
    expect(each.flush()).toMatchObject([{ kind: 'message' }])
  })

  it('agrees to a close once the answer that it waited for has arrived on another connection', () => {
    const each = new Alone()
    const open = (connection: number) =>
      each.do({ kind: 'opened', connection, member: 'b', run: 'run', attempt: undefined })
    const closesInFiveSeconds = () =>
      Array.from({ length: 5 }).flatMap(() => {
        each.now += 1000
        return closes([...each.do({ kind: 'deadline' }), ...each.do({ kind: 'flush' })])
      })
    open(1)
    each.do({ kind: 'send', member: 'b', frame: request(1), call: 'x' })
    each.flush()
    each.get(1, { kind: 'close' })
    each.get(1, { kind: 'taken', count: 1 })
    expect(closes(each.do({ kind: 'flush' }))).toEqual([])
    open(2)
    each.get(2, { kind: 'sequence', count: 1 }, { kind: 'answer', id: 1, format: 0, body: Buffer.from('!') })
    expect(closesInFiveSeconds()).toEqual([[1, 'idle']])
  })

  it('limits the number of open connections', () => {
    const each = new Alone()
    for (let id = 1; id <= 100; id++) each.open(id)
    expect(each.machine.openCount).toBe(MAX_CONNECTIONS_PER_MEMBER)
  })
})

describe('a call queued for a connection', () => {
  it('fails when no connection can be opened, even while an older one is closing', () => {
    const each = new Alone()
    each.open(1)
    for (; each.now <= 70_000; each.now += 5000) each.do({ kind: 'deadline' })
    expect(each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' })).toEqual([
      { kind: 'connect', member: 'b', attempt: 1 },
    ])
    const effects = each.do({ kind: 'not-opened', member: 'b', attempt: 1, problem: 'unreachable', detail: '' })
    expect(effects).toMatchObject([{ kind: 'not-taken', calls: ['x'] }])
  })

  it('is not failed by a connection attempt that started before the member died', () => {
    const each = new Alone()
    const send = (call: string) => each.do({ kind: 'send', member: 'b', frame: message('x'), call })
    send('before')
    expect(each.do({ kind: 'gone', member: 'b' })).toMatchObject([{ kind: 'not-taken', calls: ['before'] }])
    expect(send('after')).toEqual([{ kind: 'connect', member: 'b', attempt: 2 }])
    // The first connection attempt fails only now, after the second has started.
    expect(each.do({ kind: 'not-opened', member: 'b', attempt: 1, problem: 'unreachable', detail: '' })).toEqual([])
    // Membership now reports that the member has rejoined.
    expect(each.do({ kind: 'joined', member: 'b' })).toEqual([{ kind: 'connect', member: 'b', attempt: 3 }])
    each.open(1, { attempt: 3 })
    expect(each.flush()).toEqual([message('x')])
  })

  it('gets a new connection attempt if it was queued during a failed one', () => {
    const each = new Alone()
    const send = (call: string) => each.do({ kind: 'send', member: 'b', frame: message(call), call })
    const fail = (attempt: number) =>
      each.do({ kind: 'not-opened', member: 'b', attempt, problem: 'unreachable', detail: '' })
    send('first')
    expect(send('meanwhile')).toEqual([])
    expect(fail(1)).toMatchObject([
      { kind: 'not-taken', calls: ['first'] },
      { kind: 'connect', member: 'b', attempt: 2 },
    ])
    expect(fail(2)).toMatchObject([{ kind: 'not-taken', calls: ['meanwhile'] }])
    expect(each.machine.members()).toEqual([])
  })

  it('leaves no active peer record when the member is unknown', () => {
    const each = new Alone()
    each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' })
    each.do({ kind: 'not-opened', member: 'b', attempt: 1, problem: 'unknown-member', detail: '' })
    expect(each.machine.members()).toEqual([])
  })

  it('frees its queue capacity when it is cancelled', () => {
    const each = new Alone()
    const body = new Uint8Array(MAX_WAITING_BYTES / 2)
    for (let id = 1; id <= 10; id++) {
      const frame = { kind: 'request', id, name: 'x', format: 0, body } as const
      expect(each.do({ kind: 'send', member: 'b', frame, call: 'x' }).filter(({ kind }) => kind !== 'connect')).toEqual(
        [],
      )
      each.do({ kind: 'cancel', member: 'b', id })
    }
  })
})

it('a member that supported only the memberlist protocol is redialled after a delay', () => {
  const each = new Alone()
  const send = () => each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' }).map(({ kind }) => kind)
  expect(send()).toEqual(['connect'])
  each.do({ kind: 'not-opened', member: 'b', attempt: 1, problem: 'memberlist-only', detail: '' })
  each.now = 9000
  expect(send()).toEqual(['not-taken'])
  each.now = 10_000
  expect(send()).toEqual(['connect'])
})

it.each([
  { silentMs: 100, closedAtMs: 100 },
  { silentMs: 4000, closedAtMs: undefined },
])('a closed connection records a crash time only if it was responsive: $silentMs ms of silence', (row) => {
  const each = new Alone()
  each.do({ kind: 'opened', connection: 1, member: 'b', run: 'run', attempt: undefined })
  each.do({ kind: 'send', member: 'b', frame: message('x'), call: 'x' })
  each.do({ kind: 'flush' })
  each.now = row.silentMs
  each.do({ kind: 'closed', connection: 1 })
  expect(each.machine.peer('b')!.process).toMatchObject({ run: 'run', closedAtMs: row.closedAtMs })
})
