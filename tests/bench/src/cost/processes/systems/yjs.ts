/** A `Y.Map` whose updates go to other documents over TCP, in length-prefixed frames. Only the first replica writes. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import * as Y from 'yjs'
import { ENTRY, type Kind, type Open, type Replica, TTL_MS } from './system.ts'

const HOST = '127.0.0.1'
const PREFIX_BYTES = 4

export const open: Open = async (kind, seed) => {
  const doc = new Y.Doc()
  const map = doc.getMap<unknown>('store')
  const nested = <Entry>(key: string) => map.get(key) as Y.Map<Entry> | undefined
  const kinds: Record<Kind, Pick<Replica, 'write' | 'read'>> = {
    register: {
      write: (key, value) => void map.set(key, value),
      read: (key) => map.get(key),
    },
    map: {
      write: (key, value) => void map.set(key, new Y.Map([[ENTRY, value]])),
      read: (key) => nested(key)?.get(ENTRY),
    },
    // Yjs has no counter. A count for each client merges in the same way.
    counter: {
      write: (key, value) => void map.set(key, new Y.Map([[String(doc.clientID), value]])),
      read(key) {
        let sum = 0
        nested<number>(key)?.forEach((count) => {
          sum += count
        })
        return sum
      },
    },
    // Yjs has no expiry. The deadline is stored with the value and checked on a read.
    ttl: {
      write: (key, value) => void map.set(key, [value, Date.now() + TTL_MS]),
      read(key) {
        const stored = map.get(key) as [value: string, deadline: number] | undefined
        return stored && stored[1] > Date.now() ? stored[0] : undefined
      },
    },
  }
  const address = seed ? await follow(doc, Number(seed)) : await serve(doc)
  // One connection keeps the order of updates, and `map.size` would visit every key.
  return { address, ...kinds[kind], delete: (key) => map.delete(key), isComplete: () => true }
}

/** Sends the whole state to each new connection, and then the updates of each event-loop turn in one write. */
async function serve(doc: Y.Doc): Promise<string> {
  const sockets: Socket[] = []
  let pending: Uint8Array[] = []
  const flush = (): void => {
    const frames = framed(pending)
    pending = []
    for (const socket of sockets) socket.write(frames)
  }
  doc.on('update', (update: Uint8Array) => {
    if (pending.push(update) === 1) setImmediate(flush)
  })
  const server = createServer({ noDelay: true }, (socket) => {
    // A follower that exits resets its connection. Lost updates would fail its own verification.
    socket.on('error', () => {})
    sockets.push(socket)
    socket.write(framed([Y.encodeStateAsUpdate(doc)]))
  })
  await once(server.listen(0, HOST), 'listening')
  return String((server.address() as AddressInfo).port)
}

function framed(updates: readonly Uint8Array[]): Buffer {
  const frames = Buffer.allocUnsafe(updates.reduce((sum, update) => sum + PREFIX_BYTES + update.length, 0))
  let at = 0
  for (const update of updates) {
    at = frames.writeUInt32BE(update.length, at)
    frames.set(update, at)
    at += update.length
  }
  return frames
}

/** Applies every update that the writer sends. */
async function follow(doc: Y.Doc, port: number): Promise<string> {
  const socket = connect(port, HOST)
  let chunks: Buffer[] = []
  let bufferedBytes = 0
  let neededBytes = PREFIX_BYTES
  socket.on('error', () => {})
  socket.on('data', (chunk: Buffer) => {
    chunks.push(chunk)
    bufferedBytes += chunk.length
    if (bufferedBytes < neededBytes) return
    const bytes = Buffer.concat(chunks)
    let at = 0
    for (; ; at += neededBytes) {
      neededBytes = PREFIX_BYTES + (bytes.length - at < PREFIX_BYTES ? 0 : bytes.readUInt32BE(at))
      if (bytes.length - at < neededBytes) break
      Y.applyUpdate(doc, bytes.subarray(at + PREFIX_BYTES, at + neededBytes))
    }
    // Copied, because even an empty view would keep the whole state in memory.
    chunks = [Buffer.from(bytes.subarray(at))]
    bufferedBytes = bytes.length - at
  })
  await once(socket, 'connect')
  return 'none'
}
