/** Objects between two nodes, with default options. */
import { createNode } from '@hearsay/node'
import { type Connect, HOST, type Order } from './link.ts'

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
export const connectEncrypted: Connect = connectWith([new Uint8Array(32).fill(7)])
