/** A member with a key, which opens and accepts either streams or Node's TLS sockets. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, createSecureContext, createServer } from 'node:tls'
import { createNode, defineStream, type HearsayNode } from '@hearsay/node'
import { quantiles } from '../messaging/processes/quantiles.ts'
import { answerLines } from '../processes/lines.ts'

const RECEIVER = 'receiver'
/** What a file or a socket yields at a time. */
const CHUNK = randomBytes(64 * 1024)
const REQUEST_PAUSE_MS = 1
const BODY = randomBytes(1_000_000)
/** Bytes are sent as they are, whereas an object is also encoded and decoded. */
const bodies: Readonly<Record<string, unknown>> = { bytes: BODY, object: { name: 'photo', data: BODY } }
const lengthOf = (body: unknown): number => (body instanceof Uint8Array ? body : Object(body).data).length

const { SYSTEM, KEY, CERTIFICATE = '' } = process.env
const { cert, key, ca } = JSON.parse(CERTIFICATE)
const upload = defineStream('upload')
let node: HearsayNode
let open: () => Promise<Duplex>

const start = (name: string, join: string[]): Promise<HearsayNode> =>
  createNode({ name, join, encryptionKeys: KEY, bindAddress: '127.0.0.1', bindPort: 0 })

/** Greets the opener, and answers its end with the number of bytes. */
function accept(duplex: Duplex): void {
  let bytes = 0
  duplex.write('.')
  duplex.on('data', (chunk) => (bytes += chunk.length)).on('end', () => duplex.end(String(bytes)))
}

/** Resolves when the greeting has arrived, which shows that the other side is ready too. */
async function greeted(): Promise<Duplex> {
  const duplex = await open()
  await once(duplex, 'readable')
  duplex.read(1)
  return duplex
}

async function send(duplex: Duplex, bytes: number, chunk = CHUNK): Promise<void> {
  for (let sent = 0; sent < bytes; sent += chunk.length) if (!duplex.write(chunk)) await once(duplex, 'drain')
  const received = Number(await text(duplex.end()))
  if (received !== bytes) throw new Error(`${received} of ${bytes} bytes have arrived`)
}

/** Sends one request at a time until `work` settles, and returns their 99th percentile in milliseconds. */
async function requestsDuring(work: Promise<unknown>): Promise<string> {
  const times: number[] = []
  let isDone = false
  for (void work.finally(() => (isDone = true)); !isDone; await sleep(REQUEST_PAUSE_MS)) {
    const started = performance.now()
    await node.request(RECEIVER, 'echo', 1)
    times.push(performance.now() - started)
  }
  return String(quantiles(times)[1])
}

answerLines({
  async listen() {
    node = await start(RECEIVER, [])
    node.handle('echo', (body) => body)
    node.handle('put', lengthOf)
    node.handle('get', (kind: string) => bodies[kind])
    node.stream(upload).handle(accept)
    const server = createServer({ cert, key, allowHalfOpen: true, noDelay: true }, accept)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return `${node.address} ${(server.address() as AddressInfo).port}`
  },
  async join([address, port]) {
    node = await start('sender', [address!])
    const secureContext = createSecureContext({ ca })
    const openTls = async () => connect({ host: '127.0.0.1', port: Number(port), secureContext }).setNoDelay()
    open = SYSTEM === 'tls' ? openTls : () => node.stream(upload).open(RECEIVER)
    return ''
  },
  /** Returns the median time to open, in milliseconds. */
  async open([count]) {
    const times: number[] = []
    while (times.length < Number(count)) {
      const started = performance.now()
      const duplex = await greeted()
      times.push(performance.now() - started)
      await send(duplex, 0)
    }
    return String(quantiles(times)[0])
  },
  /** Returns the time of a transfer, in milliseconds. */
  async transfer([bytes, writeBytes = CHUNK.length]) {
    const duplex = await greeted()
    const started = performance.now()
    await send(duplex, Number(bytes), CHUNK.subarray(0, Number(writeBytes)))
    return String(performance.now() - started)
  },
  /** Moves bodies in requests or in responses, one at a time. The TLS side sends as many bytes. */
  async bodies([count, direction, kind]) {
    if (SYSTEM === 'tls') await send(await greeted(), Number(count) * BODY.length, BODY)
    else
      for (let index = 0; index < Number(count); index++) {
        const length =
          direction === 'request'
            ? await node.request(RECEIVER, 'put', bodies[kind!])
            : lengthOf(await node.request(RECEIVER, 'get', kind))
        if (length !== BODY.length) throw new Error(`${length} of ${BODY.length} bytes have arrived`)
      }
    return '0'
  },
  'idle-requests': ([ms]) => requestsDuring(sleep(Number(ms))),
  'busy-requests': async ([bytes]) => requestsDuring(send(await greeted(), Number(bytes))),
  'cpu-ms'() {
    const { user, system } = process.cpuUsage()
    return String((user + system) / 1000)
  },
  'peak-bytes': () => String(process.resourceUsage().maxRSS * 1024),
})
