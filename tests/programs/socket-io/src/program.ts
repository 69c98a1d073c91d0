/**
 * A Socket.IO server in a child process, controlled over IPC. It is bundled with the current packages or with those of
 * a release.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Server, type ServerOptions } from 'socket.io'
import { connectBackend, HOST, type Settings } from './backends.ts'

const [settings, options] = JSON.parse(process.argv[2]!) as [Settings, Partial<ServerOptions>]
const connection = await connectBackend(settings)
const httpServer = createServer()
const io = new Server(httpServer, { ...options, adapter: connection.adapter() })
const heard: unknown[] = []
let deaths = 0
connection.onDeath?.(() => deaths++)
io.on('note', (value) => heard.push(value))
io.on('ask', (value, answer) => answer(value))
await connection.subscribed()
await io.of('/').adapter.init()
await once(httpServer.listen(0, HOST), 'listening')

const commands = {
  emit: (name: string, ...args: unknown[]) => io.emit(name, ...args),
  emitTo: (room: string, name: string, ...args: unknown[]) => io.to(room).emit(name, ...args),
  emitWithAck: (name: string, ...args: unknown[]) => io.timeout(20_000).emitWithAck(name, ...args),
  socketsJoin: (room: string) => io.socketsJoin(room),
  socketsLeave: (room: string) => io.socketsLeave(room),
  disconnectSockets: (room: string) => io.in(room).disconnectSockets(),
  note: (value: unknown) => io.serverSideEmit('note', value),
  ask: (value: unknown) => io.serverSideEmitWithAck('ask', value),
  socketIds: async () => (await io.fetchSockets()).map(({ id }) => id).sort(),
  serverCount: () => io.of('/').adapter.serverCount(),
  state: () => ({ heard, deaths, warnings: connection.warnings, localSockets: io.sockets.sockets.size }),
}

export type Commands = typeof commands

process.on('message', async ([id, name, args]: [number, keyof Commands, unknown[]]) => {
  try {
    process.send!([id, await (commands[name] as (...args: unknown[]) => unknown)(...args)])
  } catch (error) {
    process.send!([id, undefined, String(error)])
  }
})
process.on('disconnect', () => process.exit())
process.send!({ url: `http://${HOST}:${(httpServer.address() as AddressInfo).port}`, address: connection.address })
