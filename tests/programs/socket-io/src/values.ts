/** Arguments as applications pass them, and the parsers that they use. */
import { createRequire } from 'node:module'

/** Options for both servers and clients. The msgpack parser has no types. */
export const PARSERS = {
  default: {},
  msgpack: { parser: createRequire(import.meta.url)('socket.io-msgpack-parser') },
} as const

class Point {
  readonly x = 1
  readonly y = 2
  get length(): number {
    return Math.hypot(this.x, this.y)
  }
}

class Money {
  readonly cents = 250
  toJSON(): string {
    return `${this.cents / 100} EUR`
  }
}

class Attachment {
  toJSON(): object {
    return { bytes: Buffer.from([7]), at: new Date(5) }
  }
}

const nested = (depth: number): unknown => (depth === 0 ? 'leaf' : { child: nested(depth - 1) })

/** Factories for test values. Each call returns a new value. */
export const VALUES: Readonly<Record<string, () => unknown>> = {
  text: () => 'é 😀 "quoted" \\ \u0000 ]',
  'empty text': () => '',
  numbers: () => [0, -1, 0.1, 2 ** 31, 2 ** 53 - 1, -(2 ** 40)],
  null: () => null,
  undefined: () => undefined,
  'undefined in an object': () => ({ present: 1, absent: undefined }),
  'undefined in an array': () => [undefined, 1],
  NaN: () => Number.NaN,
  Infinity: () => [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY],
  'negative zero': () => -0,
  Date: () => new Date('2026-03-04T05:06:07.089Z'),
  'nested dates': () => ({ list: [{ at: new Date(-1000) }] }),
  'invalid Date': () => new Date(Number.NaN),
  Buffer: () => Buffer.from([0, 1, 255]),
  'empty Buffer': () => Buffer.alloc(0),
  Uint8Array: () => new Uint8Array([1, 2, 3]),
  Float32Array: () => new Float32Array([1.5]),
  ArrayBuffer: () => new Uint8Array([4, 5]).buffer,
  DataView: () => new DataView(new Uint8Array([6]).buffer),
  'nested binary': () => ({ files: [{ name: 'a', bytes: Buffer.from('a') }, [Buffer.from('b')]], at: new Date(1) }),
  'class instance': () => new Point(),
  toJSON: () => ({ price: new Money() }),
  'toJSON with binary': () => new Attachment(),
  URL: () => new URL('https://example.com/a?b'),
  Set: () => new Set([1, 2]),
  Map: () => new Map([['a', 1]]),
  Error: () => Object.assign(new Error('failed'), { code: 'E' }),
  'object with a method': () => ({ a: 1, method() {} }),
  'object without a prototype': () => Object.assign(Object.create(null), { a: 1 }),
  'arrays of small numbers': () => [[2], [5, '0'], [0, [1]]],
  'deep object': () => nested(40),
  'long text': () => 'x'.repeat(300_000),
}
