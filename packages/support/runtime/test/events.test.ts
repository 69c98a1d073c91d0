import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Fifo, MAX_WAITING_EVENTS } from '../src/async/events.ts'
import { EventStream } from '../src/index.ts'

describe('EventStream', () => {
  it('resolves concurrent pending reads in order', async () => {
    const stream = new EventStream<number>()
    const first = stream.next()
    const second = stream.next()
    stream.push(1)
    stream.push(2)
    expect(await Promise.all([first, second])).toEqual([
      { value: 1, done: false },
      { value: 2, done: false },
    ])
  })

  it('keeps the newest 4096 events for a stalled reader, and counts the dropped ones', async () => {
    let lost = 0
    const stream = new EventStream<number>({ onLost: () => lost++ })
    for (let i = 0; i < MAX_WAITING_EVENTS + 10; i++) stream.push(i)
    expect(stream.lostCount).toBe(10)
    expect(lost).toBe(10)
    expect(await stream.next()).toEqual({ value: 10, done: false })
  })

  it('yields buffered events after it ends, unless keepsWaiting is false', async () => {
    const signal = new AbortController()
    const [kept, dropped] = [
      new EventStream<number>({ signal: signal.signal }),
      new EventStream<number>({ signal: signal.signal, keepsWaiting: false }),
    ]
    for (const stream of [kept, dropped]) stream.push(1)
    signal.abort()
    expect(await kept.next()).toEqual({ value: 1, done: false })
    expect((await kept.next()).done).toBe(true)
    expect((await dropped.next()).done).toBe(true)
  })

  it('starts out ended if its signal is already aborted', async () => {
    const stream: EventStream<number> = new EventStream({
      signal: AbortSignal.abort(),
      onEnd: () => expect.fail('it never began'),
    })
    stream.push(1)
    stream.end()
    expect((await stream.next()).done).toBe(true)
  })

  it('stores events in a custom buffer', async () => {
    const waiting = new Map<string, number>()
    const stream = new EventStream<[string, number]>({
      buffer: {
        push: ([key, value]) => Boolean(waiting.set(key, value)),
        shift: () => {
          const [first] = waiting
          if (first) waiting.delete(first[0])
          return first
        },
      },
    })
    stream.push(['a', 1])
    stream.push(['a', 2])
    expect(await stream.next()).toEqual({ value: ['a', 2], done: false })
  })

  it('keeps a read pending while its buffer yields no event', async () => {
    const waiting: number[] = []
    const shown = () => {
      const next = waiting.shift()
      return next !== undefined && next > 1 ? `event ${next}` : undefined
    }
    const stream = new EventStream<string, number>({
      buffer: { push: (event) => waiting.push(event) > 0, shift: shown },
    })
    const read = stream.next()
    stream.push(1)
    stream.push(2)
    expect(await read).toEqual({ value: 'event 2', done: false })
  })
})

it('Fifo behaves like an array with push and shift', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('push', 'push', 'shift'), { maxLength: 300 }), (steps) => {
      const queue = new Fifo<number>()
      const array: number[] = []
      for (const [at, step] of steps.entries()) {
        if (step === 'push') {
          queue.push(at)
          array.push(at)
        } else expect(queue.shift()).toBe(array.shift())
        expect([queue.length, queue.first]).toEqual([array.length, array[0]])
      }
    }),
  )
})

it('a long Fifo preserves order and takes constant time per item', () => {
  const queue = new Fifo<number>()
  for (let item = 0; item < 200_000; item++) queue.push(item)
  for (let item = 0; item < 200_000; item++) if (queue.shift() !== item) throw new Error(`${item} is out of order`)
  expect(queue.length).toBe(0)
})
