/**
 * Objects as JSON over a bare socket, one at a time and without framing: the lower bound of a round trip in Node.js.
 */
import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer } from 'node:net'
import { type Connect, HOST, type Order } from './link.ts'

export const connect: Connect = async (address) => {
  const server = createServer({ noDelay: true }, (socket) =>
    socket.on('data', (chunk) => socket.write(JSON.stringify(JSON.parse(chunk.toString())))),
  ).listen(0, HOST)
  await once(server, 'listening')
  const own = `${HOST}:${(server.address() as AddressInfo).port}`
  const port = Number((address === 'none' ? own : address).split(':')[1])
  const socket = createConnection({ host: HOST, port, noDelay: true })
  let answered: (order: Order) => void
  socket.on('data', (chunk) => answered(JSON.parse(chunk.toString())))
  return {
    address: own,
    request: (order) =>
      new Promise((resolve) => {
        answered = resolve
        socket.write(JSON.stringify(order))
      }),
  }
}
