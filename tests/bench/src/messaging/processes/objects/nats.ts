/** Objects as JSON through a NATS server. */
import { connect as connectToServer } from 'nats'
import { type Connect, noRequests, type Order } from './link.ts'

// Faster than the client's JSONCodec, which goes through TextEncoder and TextDecoder.
const encode = (order: Order): Uint8Array => Buffer.from(JSON.stringify(order))
const decode = (data: Uint8Array): Order =>
  JSON.parse(Buffer.from(data.buffer, data.byteOffset, data.length).toString())

export const connect: Connect = async (address, name, onMessage) => {
  const connection = await connectToServer({ servers: address, noAsyncTraces: true })
  connection.subscribe(`messages.${name}`, { callback: (_, { data }) => onMessage(decode(data)) })
  connection.subscribe(`echo.${name}`, { callback: (_, message) => message.respond(encode(decode(message.data))) })
  await connection.flush()
  return {
    address,
    request: async (order) => decode((await connection.request('echo.b', encode(order))).data),
    oneWay: { send: (order) => connection.publish('messages.b', encode(order)), flush: () => connection.flush() },
  }
}

/** The process `publisher` sends to one subject, to which the others subscribe. */
export const connectTopics: Connect = async (address, name, onMessage) => {
  const connection = await connectToServer({ servers: address, noAsyncTraces: true })
  if (name !== 'publisher') connection.subscribe('orders', { callback: (_, { data }) => onMessage(decode(data)) })
  await connection.flush()
  return {
    address,
    request: noRequests,
    oneWay: { send: (order) => connection.publish('orders', encode(order)), flush: () => connection.flush() },
  }
}
