/**
 * The floor of the propagation benchmark: the least that a Node.js process can do for a change. The writer sends it as
 * encrypted JSON over an open connection to each other process, which acknowledges it. Nothing is merged, probed or
 * repaired. member.ts describes the commands.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { answerLines, withJson } from '../processes/lines.ts'
import { cpuMs, now } from '../processes/machine.ts'

const HOST = '127.0.0.1'
const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

interface Write {
  readonly instance: string
  readonly dueMs: number
}

/** A message with no field is an acknowledgement. */
interface Message {
  readonly write?: Write
  /** The port of a process that has connected. */
  readonly port?: number
  /** The ports of the processes that connected to the seed earlier. */
  readonly others?: readonly number[]
}

const peers: Socket[] = []
const joinedPorts: number[] = []
/** When each write arrived, by {@link idOf}. */
const arrivedAt = new Map<string, number>()
const arrivals = new EventEmitter()
let key: Buffer
let written: Promise<Write[]> = Promise.resolve([])

const idOf = ({ instance, dueMs }: Write): string => `${instance} ${dueMs}`

function send(socket: Socket, message: Message): void {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, key, nonce)
  const sealed = Buffer.concat([nonce, cipher.update(JSON.stringify(message)), cipher.final(), cipher.getAuthTag()])
  socket.write(`${sealed.toString('base64')}\n`)
}

function open(line: string): Message {
  const sealed = Buffer.from(line, 'base64')
  const decipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES))
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
  return JSON.parse(
    String(Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])),
  )
}

function addPeer(socket: Socket): Socket {
  peers.push(socket.setNoDelay())
  const lines = createInterface({ input: socket })
  // The processes of a run exit in any order. A connection that fails earlier shows as a missing change.
  lines.on('error', () => {})
  lines.on('line', (line) => {
    const { write, port, others } = open(line)
    if (write) {
      arrivedAt.set(idOf(write), now())
      send(socket, {})
      arrivals.emit('write')
    } else if (port) {
      send(socket, { others: joinedPorts })
      joinedPorts.push(port)
    } else for (const other of others ?? []) addPeer(connect(other, HOST))
  })
  return socket
}

async function start({ seed, encryptionKey }: { seed?: number; encryptionKey: string }): Promise<number> {
  key = Buffer.from(encryptionKey, 'hex')
  const server = createServer(addPeer).listen(0, HOST)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  if (seed !== undefined) send(addPeer(connect(seed, HOST)), { port })
  return port
}

async function writeAll(plan: readonly Write[]): Promise<(Write & { startedMs: number })[]> {
  const writes = []
  for (const write of plan) {
    while (now() < write.dueMs) await sleep(Math.ceil(write.dueMs - now()))
    writes.push({ ...write, startedMs: now() })
    arrivedAt.set(idOf(write), now())
    for (const peer of peers) send(peer, { write })
  }
  return writes
}

async function awaitArrivals(request: { writes: Write[]; deadlineMs: number }): Promise<(number | null)[]> {
  const signal = AbortSignal.timeout(Math.max(0, Math.ceil(request.deadlineMs - now())))
  while (!signal.aborted && request.writes.some((write) => !arrivedAt.has(idOf(write))))
    await once(arrivals, 'write', { signal }).catch(() => {})
  return request.writes.map((write) => arrivedAt.get(idOf(write)) ?? null)
}

answerLines({
  start: withJson(start),
  members: withJson(() => peers.length + 1),
  schedule: withJson(({ plan }: { plan: Write[] }) => {
    written = writeAll(plan)
    return true
  }),
  writes: withJson(() => written),
  arrivals: withJson(awaitArrivals),
  cpu: withJson(cpuMs),
})
