/** Objects between two Moleculer brokers, with the TCP transporter and the default JSON serializer. */
import { type ListenOptions, Server } from 'node:net'
import moleculer from 'moleculer'
import { type Connect, HOST, type Order } from './link.ts'

interface TcpTransporter {
  readonly opts: { readonly port: number }
  getNodeAddress(): string
}

/** The transporter has no option for the address that it listens on, and would take all interfaces. */
function listenOnLoopbackOnly(): void {
  const listen = Server.prototype.listen as (this: Server, options: ListenOptions, onListening: () => void) => Server
  Server.prototype.listen = function (this: Server, options: ListenOptions, onListening: () => void): Server {
    return listen.call(this, { port: options.port ?? 0, host: HOST }, onListening)
  } as Server['listen']
}

export const connect: Connect = async (address, name) => {
  listenOnLoopbackOnly()
  const urls = address === 'none' ? '' : `${address}/b`
  const broker = new moleculer.ServiceBroker({
    nodeID: name,
    logger: false,
    transporter: { type: 'TCP', options: { udpDiscovery: false, urls, gossipPeriod: 1 } },
  })
  const transporter = broker.transit!.tx as unknown as TcpTransporter
  transporter.getNodeAddress = () => HOST
  broker.createService({ name, actions: { echo: ({ params }) => params } })
  await broker.start()
  if (urls.length > 0) await broker.waitForServices('b', 30_000, 50)
  return { address: `${HOST}:${transporter.opts.port}`, request: (order) => broker.call<Order, Order>('b.echo', order) }
}
