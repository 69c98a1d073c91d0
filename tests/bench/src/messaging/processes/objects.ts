/**
 * One of two processes that exchange objects. Times are in nanoseconds. It answers lines:
 *
 *   connect SYSTEM ADDRESS NAME   connects to a server or to the other process; its own address
 *   send MS                       sends for MS; the start time, how many it sent, and how many it has sent in all
 *   received TOTAL                waits until TOTAL messages have arrived; the time of the last one
 *   publish-each-ms COUNT         sends one message on each tick of a 1 ms timer; COUNT, and how many it has sent in
 *                                 all
 *   publish-in-turn COUNT         the same, but each as soon as the previous one is acknowledged
 *   poll-received TOTAL           like `received`, for a TOTAL that is not a whole number of chunks
 *   pipeline MS IN_FLIGHT         keeps IN_FLIGHT requests in flight for MS; how many were answered, and in what time
 *   request MS                    sends sequential requests for MS; how many were answered, and their median and p99
 *   cpu                           processor time of this process so far
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { answerLines } from '../../processes/lines.ts'
import { assertOrder, type Connect, type Link, type Order, orderOf } from './objects/link.ts'
import { quantiles } from './quantiles.ts'

/** A sender flushes after each chunk of messages, and goes on while few flushes are unanswered. */
const CHUNK = 1000
const MAX_OPEN_CHUNKS = 4

const systems: Readonly<Record<string, () => Promise<Connect>>> = {
  hearsay: async () => (await import('./objects/hearsay.ts')).connect,
  encrypted: async () => (await import('./objects/hearsay.ts')).connectEncrypted,
  nats: async () => (await import('./objects/nats.ts')).connect,
  'nats-tls': async () => (await import('./objects/nats.ts')).connect,
  'hearsay-topics': async () => (await import('./objects/hearsay.ts')).connectTopics,
  'encrypted-topics': async () => (await import('./objects/hearsay.ts')).connectEncryptedTopics,
  'nats-topics': async () => (await import('./objects/nats.ts')).connectTopics,
  'bare-topics': async () => (await import('./objects/bare.ts')).connectTopicsWith(undefined),
  'bare-encrypted-topics': async () => (await import('./objects/bare.ts')).connectTopicsWith(new Uint8Array(32)),
  moleculer: async () => (await import('./objects/moleculer.ts')).connect,
  tcp: async () => (await import('./objects/tcp.ts')).connect,
  undici: async () => (await import('./objects/undici.ts')).connect,
}

let link: Link
let sentCount = 0
let receivedCount = 0
let requestCount = 0
/** Arrival time of the last chunk, on the monotonic clock that all processes of a machine share. */
let lastChunkAt = 0n
let onChunk = (): void => {}

function onMessage(order: Order): void {
  assertOrder(order, receivedCount)
  if (++receivedCount % CHUNK !== 0) return
  lastChunkAt = process.hrtime.bigint()
  onChunk()
}

async function received(total: number): Promise<string> {
  while (receivedCount < total) await new Promise<void>((resolve) => (onChunk = resolve))
  return String(lastChunkAt)
}

async function send(ms: number): Promise<string> {
  const oneWay = link.oneWay!
  const startedAt = process.hrtime.bigint()
  const before = sentCount
  const open: Promise<unknown>[] = []
  for (const until = performance.now() + ms; performance.now() < until;) {
    for (let index = 0; index < CHUNK; index++) oneWay.send(orderOf(sentCount++))
    if (open.push(oneWay.flush()) >= MAX_OPEN_CHUNKS) await open.shift()
  }
  await Promise.all(open)
  return `${startedAt} ${sentCount - before} ${sentCount}`
}

async function publishEachMs(count: number): Promise<string> {
  const oneWay = link.oneWay!
  const total = sentCount + count
  await new Promise<void>((resolve) => {
    const timer = setInterval(() => {
      oneWay.send(orderOf(sentCount++))
      if (sentCount < total) return
      clearInterval(timer)
      resolve()
    }, 1)
  })
  await oneWay.flush()
  return `${count} ${sentCount}`
}

async function publishInTurn(count: number): Promise<string> {
  const oneWay = link.oneWay!
  for (let index = 0; index < count; index++) {
    oneWay.send(orderOf(sentCount++))
    await oneWay.flush()
  }
  return `${count} ${sentCount}`
}

async function pollReceived(total: number): Promise<string> {
  while (receivedCount < total) await sleep(1)
  return String(receivedCount)
}

async function pipeline(ms: number, inFlight: number): Promise<string> {
  const startedAt = process.hrtime.bigint()
  const before = requestCount
  let isOver = false
  setTimeout(() => (isOver = true), ms)
  const keepAsking = async (): Promise<void> => {
    while (!isOver) {
      const id = requestCount++
      assertOrder(await link.request(orderOf(id)), id)
    }
  }
  await Promise.all(Array.from({ length: inFlight }, keepAsking))
  return `${requestCount - before} ${process.hrtime.bigint() - startedAt}`
}

async function request(ms: number): Promise<string> {
  const waits: number[] = []
  for (let askedAt = performance.now(), until = askedAt + ms; askedAt < until;) {
    const id = requestCount++
    assertOrder(await link.request(orderOf(id)), id)
    const answeredAt = performance.now()
    waits.push(1e6 * (answeredAt - askedAt))
    askedAt = answeredAt
  }
  return [waits.length, ...quantiles(waits)].join(' ')
}

answerLines({
  connect: async ([system, address, name]) => {
    link = await (await systems[system!]!())(address!, name!, onMessage)
    return link.address
  },
  send: ([ms]) => send(Number(ms)),
  received: ([total]) => received(Number(total)),
  'publish-each-ms': ([count]) => publishEachMs(Number(count)),
  'publish-in-turn': ([count]) => publishInTurn(Number(count)),
  'poll-received': ([total]) => pollReceived(Number(total)),
  pipeline: ([ms, inFlight]) => pipeline(Number(ms), Number(inFlight)),
  request: ([ms]) => request(Number(ms)),
  cpu: () => {
    const { user, system } = process.cpuUsage()
    return String(1000 * (user + system))
  },
})
