/** Objects between two nodes, with default options. */
import { createNode } from '@hearsay/node'
import { type Connect, HOST, noRequests, type Order } from './link.ts'

const keys = [new Uint8Array(32).fill(7)]

const connectWith =
  (encryptionKeys: readonly Uint8Array[] | undefined): Connect =>
  async (address, name, onMessage) => {
    const join = address === 'none' ? [] : [address]
    const requireJoin = join.length > 0
    const node = await createNode({ name, join, requireJoin, encryptionKeys, bindAddress: HOST, bindPort: 0 })
    node.on('message', ({ data }) => onMessage(data as unknown as Order))
    node.handle<Order>('echo', (order) => order)
    let last: Promise<void> | undefined
    return {
      address: node.address,
      request: (order) => node.request<Order>('b', 'echo', order),
      oneWay: {
        send: (order) => {
          last = node.send('b', order)
        },
        flush: async () => last,
      },
    }
  }

export const connect: Connect = connectWith(undefined)
export const connectEncrypted: Connect = connectWith(keys)

/** The process `publisher` sends to one topic, to which the others subscribe. */
const connectTopicsWith =
  (encryptionKeys: readonly Uint8Array[] | undefined): Connect =>
  async (address, name, onMessage) => {
    const join = address === 'none' ? [] : [address]
    const requireJoin = join.length > 0
    const node = await createNode({ name, join, requireJoin, encryptionKeys, bindAddress: HOST, bindPort: 0 })
    const orders = node.topic<Order>('orders')
    if (name !== 'publisher') await orders.subscribe(onMessage)
    let last: Promise<void> | undefined
    return {
      address: node.address,
      request: noRequests,
      oneWay: {
        send: (order) => {
          last = orders.publish(order)
        },
        flush: async () => last,
      },
    }
  }

export const connectTopics: Connect = connectTopicsWith(undefined)
export const connectEncryptedTopics: Connect = connectTopicsWith(keys)
