/**
 * One of two processes that send each other messages of 100 bytes, through hearsay or a server. It answers lines:
 *
 *   connect SYSTEM ADDRESS NAME   connects to a server, or to another node; its own address
 *   receive COUNT                 begins to count messages
 *   received                      waits until COUNT have arrived; the time of the last one, in nanoseconds
 *   send COUNT                    sends COUNT messages to the other process; the start time
 *   answer                        starts echoing requests
 *   request COUNT                 sends sequential requests; their median and p99 latency, in nanoseconds
 *   close
 */
import { answerLines } from '../../processes/lines.ts'
import { quantiles } from './quantiles.ts'

/** One end of a link between the processes `a` and `b`. Every call addresses the other process. */
export interface Messenger {
  readonly address: string
  receive(onMessage: (body: Uint8Array) => void): Promise<void>
  /** Sends without waiting. */
  send(body: Uint8Array): void
  /** Resolves when all earlier messages have been acknowledged. */
  taken(): Promise<unknown>
  answer(): Promise<void>
  request(body: Uint8Array): Promise<Uint8Array>
  close(): Promise<void>
}

const BODY_BYTES = 100
/**
 * Number of messages between two flushes. The sender continues while at most `OPEN_CHUNKS` flushes are unacknowledged.
 */
const CHUNK = 1000
const OPEN_CHUNKS = 4

const systems: Readonly<Record<string, (address: string, name: string) => Promise<Messenger>>> = {
  hearsay: async (...args) => (await import('./hearsay.ts')).connect(...args),
  plain: async (address) => (await import('./plain.ts')).connect(address),
  nats: async (...args) => (await import('./nats.ts')).connect(...args),
  'redis-publish': async (...args) => (await import('./redis.ts')).publishing(...args),
  'redis-lists': async (...args) => (await import('./redis.ts')).pushing(...args),
}

const body = Buffer.alloc(BODY_BYTES, 'm')
/** Reads the monotonic clock, which all processes of a machine share. */
const now = (): string => String(process.hrtime.bigint())

let messenger: Messenger
let missing = 0
let lastAt = ''
let onLast = (): void => {}

async function connect(system: string, address: string, name: string): Promise<string> {
  messenger = await systems[system]!(address, name)
  await messenger.receive(({ length }) => {
    if (length !== BODY_BYTES || --missing !== 0) return
    lastAt = now()
    onLast()
  })
  return messenger.address
}

function receive(count: number): string {
  missing = count
  return 'receiving'
}

async function received(): Promise<string> {
  if (missing > 0) await new Promise<void>((resolve) => (onLast = resolve))
  return lastAt
}

async function send(count: number): Promise<string> {
  const startedAt = now()
  const open: Promise<unknown>[] = []
  for (let sent = 0; sent < count;) {
    for (const until = Math.min(count, sent + CHUNK); sent < until; sent++) messenger.send(body)
    if (open.push(messenger.taken()) >= OPEN_CHUNKS) await open.shift()
  }
  await Promise.all(open)
  return startedAt
}

async function request(count: number): Promise<string> {
  const waits: number[] = []
  for (let asked = 0; asked < count; asked++) {
    const askedAt = process.hrtime.bigint()
    const { length } = await messenger.request(body)
    waits.push(Number(process.hrtime.bigint() - askedAt))
    if (length !== BODY_BYTES) throw new Error(`an answer of ${length} bytes`)
  }
  return quantiles(waits).join(' ')
}

answerLines({
  connect: ([system, address, name]) => connect(system!, address!, name!),
  receive: ([count]) => receive(Number(count)),
  received,
  send: ([count]) => send(Number(count)),
  answer: async () => {
    await messenger.answer()
    return 'answering'
  },
  request: ([count]) => request(Number(count)),
  close: async () => {
    await messenger.close()
    return 'closed'
  },
})
