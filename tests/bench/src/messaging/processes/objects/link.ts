/** What the systems of the object benchmark have in common. */

/** The benchmark's message: seven fields, about 120 bytes as JSON. */
export interface Order {
  readonly id: number
  readonly type: string
  readonly user: string
  readonly amount: number
  readonly currency: string
  readonly paid: boolean
  readonly at: number
}

/**
 * One end of a link between the processes `a` and `b`. `a` sends messages and requests. `b` decodes, and replies with
 * the re-encoded order.
 */
export interface Link {
  readonly address: string
  request(order: Order): Promise<Order>
  /** Absent where one-way messages are not measured. */
  readonly oneWay?: {
    /** Sends without waiting. */
    send(order: Order): void
    /** Resolves when everything sent before has been acknowledged. */
    flush(): Promise<unknown>
  }
}

/**
 * @param address The server's address, if the system has one. Otherwise `a` gets the address of `b`, and `b` gets
 * `none`.
 */
export type Connect = (address: string, name: string, onMessage: (order: Order) => void) => Promise<Link>

export const noRequests: Link['request'] = () => Promise.reject(new Error('this link only publishes'))

export const HOST = '127.0.0.1'

const types = ['order.created', 'order.updated', 'order.shipped', 'order.closed']
const currencies = ['EUR', 'USD', 'JPY']
/** User names, too many for a cache of recent strings to help. */
const users = Array.from({ length: 65_536 }, (_, index) => `user-${100_000 + 13 * index}`)

/** A new object for each message. Every field varies. */
export const orderOf = (id: number): Order => ({
  id,
  type: types[id & 3]!,
  user: users[id & 0xffff]!,
  amount: (1001 + (id % 9000)) / 100,
  currency: currencies[id % 3]!,
  paid: (id & 4) === 0,
  at: 1_700_000_000_000 + id,
})

/** Throws unless `order` is the one with this id. It reads every field, so that no decoder can postpone work. */
export function assertOrder(order: Order, id: number): void {
  const isRight =
    order.id === id &&
    order.type.charCodeAt(6) === types[id & 3]!.charCodeAt(6) &&
    order.user.charCodeAt(10) === 48 + ((13 * (id & 0xffff)) % 10) &&
    order.amount === (1001 + (id % 9000)) / 100 &&
    order.currency.charCodeAt(0) === currencies[id % 3]!.charCodeAt(0) &&
    order.paid === ((id & 4) === 0) &&
    order.at === 1_700_000_000_000 + id
  if (!isRight) throw new Error(`expected order ${id}, received ${JSON.stringify(order)}`)
}
