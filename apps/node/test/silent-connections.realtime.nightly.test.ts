// Goal: idle or trickling connections neither keep a member from joining nor get a member declared dead.
// Method: a third member joins while 1,100 such connections, more than the limit, are open to one of two members.
import { once } from 'node:events'
import { connect } from 'node:net'
import { Worker } from 'node:worker_threads'
import { tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { HearsayNode } from '../src/node.ts'
import { soon, statuses } from './nodes.ts'

const CONNECTIONS = 1100
/** The stream timeout in this test, which is longer than any wait of the test. */
const STREAM_TIMEOUT_MS = 120_000
const patience = {
  firstByteTimeoutMs: STREAM_TIMEOUT_MS,
  receiveIdleTimeoutMs: STREAM_TIMEOUT_MS,
  receiveTotalTimeoutMs: STREAM_TIMEOUT_MS,
}
const anyPort = { bindAddress: '127.0.0.1', bindPort: 0 }

/** The source of a worker thread that opens the connections, so that it does not block the members' event loop. */
const crowdSource = `
  const { connect } = require('node:net')
  const { parentPort, workerData: { count, host, port, beginning, drop } } = require('node:worker_threads')
  const sockets = Array.from({ length: count }, () => connect({ host, port }).on('error', () => {}))
  let connected = 0
  for (const socket of sockets)
    socket.once('connect', () => {
      if (beginning.length > 0) {
        socket.write(beginning)
        setInterval(() => socket.writable && socket.write(drop), 500)
      }
      if (++connected === count) parentPort.postMessage('connected')
    })`

/** Opens connections that send a prefix, followed by an occasional byte. */
async function crowd(address: string, beginning: Uint8Array, drop: Uint8Array): Promise<Worker> {
  const [host, port] = address.split(':')
  const workerData = { count: CONNECTIONS, host, port: Number(port), beginning, drop }
  const worker = new Worker(crowdSource, { eval: true, workerData })
  await once(worker, 'message')
  // Node.js accepts one connection per event loop turn, in order, which is slow on a busy machine. When the member
  // closes this last connection, it has accepted all the others.
  const last = connect(Number(port), host).on('error', () => {})
  await new Promise((resolve) => last.end().resume().once('close', resolve))
  return worker
}

const nothing = new Uint8Array(0)
const packet = Buffer.from('\x01\x0e127.0.0.1:7946')
const userMessage = Buffer.from('0881aa557365724d73674c656ece000fffff', 'hex')
/** A push/pull header that announces 65,536 entries. Each entry can be a single nil byte. */
const pushPull = Buffer.from('0683a44a6f696ec2ac5573657253746174654c656e00a54e6f646573ce00010000', 'hex')
const nil = Uint8Array.of(0xc0)
const asStream = (message: Uint8Array) => Buffer.concat([Uint8Array.of(2), message])

// One case at a time: they share an event loop, and on a busy machine they slow each other down to 20 s or more.
it.for([
  ['mimir', 'silent connections', nothing],
  ['mimir', 'packets that never end', packet],
  ['mimir', 'messages that never end', asStream(userMessage)],
  ['mimir', 'states that never end', asStream(pushPull)],
  ['lan', 'silent connections', nothing],
  ['lan', 'states that never end', pushPull],
] as const)(
  'under the profile %s, a member joins and stays alive despite 1,100 %s',
  async ([profile, , beginning], { onTestFinished }) => {
    const startMember = async (name: string, ...join: string[]): Promise<HearsayNode> => {
      const node = await createNode({
        logger: false,
        name,
        profile,
        join,
        transport: profile === 'mimir' ? tcpTransport({ ...anyPort, ...patience }) : udpTcpTransport(anyPort),
        // Faster than the default: an unresponsive member would be declared dead after about two seconds.
        tuning: { probe: { intervalMs: 500, timeoutMs: 250 }, streamTimeoutMs: STREAM_TIMEOUT_MS },
      })
      onTestFinished(() => node.close())
      return node
    }
    const a = await startMember('a')
    const b = await startMember('b', a.address)
    await soon(() => expect(statuses(a)).toEqual({ a: 'alive', b: 'alive' }))
    const worker = await crowd(a.address, beginning, nil)
    onTestFinished(async () => void (await worker.terminate()))
    const c = await startMember('c', a.address)
    const all = { a: 'alive', b: 'alive', c: 'alive' }
    await soon(() => expect(statuses(a)).toEqual(all))
    await new Promise((resolve) => setTimeout(resolve, 3000))
    await soon(() => expect([a, b, c].map(statuses)).toEqual([all, all, all]))
  },
)
