/** The keys and values of both sides. */
import { hash } from 'node:crypto'

export const TTL_MS = 86_400_000
export const KEY_COUNT = Number(process.env.KEY_COUNT)
const VALUE_LENGTH = Number(process.env.VALUE_LENGTH)

/** 32 characters, like an id of express-session. */
const keys = Array.from({ length: KEY_COUNT }, (_, index) => hash('md5', String(index)))
const values = keys.map((key) => Buffer.alloc(VALUE_LENGTH, key).toString())

/** The keys in a cycle. */
export const keyOf = (turn: number): string => keys[turn % KEY_COUNT]!
export const sessionOf = (turn: number): string => values[turn % KEY_COUNT]!

export function assertSession(value: unknown, turn: number): void {
  if (value !== sessionOf(turn)) throw new Error(`${keyOf(turn)} has lost its value`)
}
