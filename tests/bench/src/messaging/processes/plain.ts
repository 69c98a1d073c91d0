/**
 * The baseline: fixed-size frames on a plain TCP connection, with no names, validation, metrics or ordering beyond
 * TCP's.
 */
import { once } from 'node:events'
import { type AddressInfo, connect as connectTo, createServer, type Socket } from 'node:net'
import type { Messenger } from './messenger.ts'

const BODY_BYTES = 100
const FRAME_BYTES = 1 + BODY_BYTES
const kinds = { message: 0, request: 1, answer: 2 }
/** Size of the buffer in which messages are batched into one write. */
const GATHERED_BYTES = 64 * 1024

export async function connect(address: string): Promise<Messenger> {
  let socket: Socket | undefined
  let onMessage = (_body: Uint8Array): void => {}
  const waiting: ((answer: Uint8Array) => void)[] = []
  let gathered = Buffer.allocUnsafeSlow(GATHERED_BYTES)
  let length = 0

  const flush = (): void => {
    if (length === 0) return
    socket!.write(gathered.subarray(0, length))
    gathered = Buffer.allocUnsafeSlow(GATHERED_BYTES)
    length = 0
  }
  const write = (kind: number, body: Uint8Array): void => {
    if (length + FRAME_BYTES > GATHERED_BYTES) flush()
    gathered[length] = kind
    gathered.set(body, length + 1)
    length += FRAME_BYTES
  }
  const take = (kind: number, body: Uint8Array): void => {
    if (kind === kinds.message) onMessage(body)
    else if (kind === kinds.answer) waiting.shift()!(body)
    else {
      write(kinds.answer, body)
      flush()
    }
  }
  const use = (opened: Socket): void => {
    socket = opened
    let rest: Buffer = Buffer.alloc(0)
    socket.on('data', (chunk: Buffer) => {
      const bytes = rest.length > 0 ? Buffer.concat([rest, chunk]) : chunk
      let at = 0
      for (; at + FRAME_BYTES <= bytes.length; at += FRAME_BYTES)
        take(bytes[at]!, bytes.subarray(at + 1, at + FRAME_BYTES))
      rest = bytes.subarray(at)
    })
  }
  const request = (body: Uint8Array): Promise<Uint8Array> =>
    new Promise((resolve) => {
      waiting.push(resolve)
      write(kinds.request, body)
      flush()
    })

  let own = address
  if (address === 'none') {
    const server = createServer({ noDelay: true }, use).listen(0, '127.0.0.1')
    await once(server, 'listening')
    own = `127.0.0.1:${(server.address() as AddressInfo).port}`
  } else {
    const [host, port] = address.split(':')
    use(connectTo({ host: host!, port: Number(port), noDelay: true }))
    await once(socket!, 'connect')
  }
  const nothing = new Uint8Array(BODY_BYTES)
  return {
    address: own,
    receive: async (listener) => {
      onMessage = listener
    },
    send: (body) => write(kinds.message, body),
    taken: () => request(nothing),
    answer: async () => {},
    request,
    close: async () => void socket?.destroy(),
  }
}
