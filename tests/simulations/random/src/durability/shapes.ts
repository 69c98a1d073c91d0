/**
 * Representations of a key's operations in its state. Only a log shows by itself which of two states is newer, and the
 * guarantees must not depend on that.
 */

export type Data = number | readonly number[]

export interface Shape {
  encode(key: string, ops: readonly number[]): Data
  decode(key: string, data: Data): readonly number[]
}

const QUEUE = Array.from({ length: 48 }, (_, index) => index + 1)

export const shapes = { log, balance, queue }

/** A list that grows. */
function log(): Shape {
  return { encode: (_key, ops) => [...ops], decode: (_key, data) => data as readonly number[] }
}

/** A number that rises and falls, and is different for each history. */
function balance(): Shape {
  const balances = new Map<string, number>([['', 0]])
  const histories = new Map<Data, readonly number[]>([[0, []]])
  return {
    encode(_key, ops) {
      const value = balances.get(`${ops}`) ?? (balances.size * 61_813) % 100_003
      balances.set(`${ops}`, value)
      histories.set(value, [...ops])
      return value
    },
    decode: (_key, data) => histories.get(data)!,
  }
}

/** A list that shrinks: each operation removes an item of its own, or adds one when none is left. */
function queue(): Shape {
  const opsByItem = new Map<string, number[]>()
  const toggled = (items: readonly number[]): number[] => [
    ...QUEUE.filter((item) => !items.includes(item)),
    ...items.filter((item) => item > QUEUE.length),
  ]
  return {
    encode(key, ops) {
      const known = opsByItem.get(key) ?? []
      opsByItem.set(key, known)
      return toggled(ops.map((op) => known.indexOf(op) + 1 || known.push(op)))
    },
    decode: (key, data) => toggled(data as readonly number[]).map((item) => opsByItem.get(key)![item - 1]!),
  }
}
