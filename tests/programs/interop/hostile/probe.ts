/** The probe's sockets: one for datagrams, shared by all peers, and as many connections as inputs need. */
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Target } from './target.ts'

/** Outcome of one connection. */
export interface Conversation {
  readonly received: Uint8Array
  /**
   * How the connection ended: `closed` by the peer, closed by the peer `at the deadline`, or still open (`waiting`).
   */
  readonly end: 'closed' | 'at the deadline' | 'waiting'
}

/** The probe's behaviour on a connection. */
export interface Manner {
  /** When the probe half-closes: after the last byte (`finish`), never (`hold`), or after an idle period (`linger`). */
  readonly manner: 'finish' | 'hold' | 'linger'
  /** The peer's deadline. */
  readonly deadlineMs: number
  /**
   * Resolves when the peer has answered a separate ping. Distinguishes a slow peer from one that is waiting for more
   * input.
   */
  readonly isAwake?: () => Promise<unknown>
}

/** Idle time after which a peer counts as waiting. */
const QUIET_MS = 250
/** Tolerance beyond the peer's stream deadline. */
const LATE_MS = 4000

/** Sockets on 127.0.0.1. */
export class Probe {
  readonly port: number
  readonly #socket: Socket
  readonly #inboxes = new Map<number, (datagram: Uint8Array) => void>()

  private constructor(socket: Socket) {
    this.#socket = socket
    this.port = socket.address().port
    socket.on('message', (datagram, { port }) => this.#inboxes.get(port)?.(datagram))
    socket.on('error', () => {})
  }

  /** Opens a probe on a loopback address. */
  static async open(host = '127.0.0.1'): Promise<Probe> {
    const socket = createSocket({ type: 'udp4', recvBufferSize: 4 * 1024 * 1024 })
    socket.bind(0, host)
    await once(socket, 'listening')
    return new Probe(socket)
  }

  /** Routes all further datagrams from `target` to `inbox`. */
  listen(target: Target, inbox: (datagram: Uint8Array) => void): void {
    this.#inboxes.set(target.port, inbox)
  }

  forget(target: Target): void {
    this.#inboxes.delete(target.port)
  }

  send(target: Target, datagram: Uint8Array): void {
    this.#socket.send(datagram, target.port, target.host)
  }

  async close(): Promise<void> {
    this.#socket.close()
    await once(this.#socket, 'close')
  }
}

/** Connects to a peer, writes `bytes`, and reads until the connection ends or times out. */
export function converse(
  target: Target,
  bytes: Uint8Array,
  { manner, deadlineMs, isAwake }: Manner,
): Promise<Conversation> {
  return new Promise((resolve) => {
    const startedAt = performance.now()
    const chunks: Uint8Array[] = []
    const socket = connect({ host: target.host, port: target.port, allowHalfOpen: true, noDelay: true })
    const timers: NodeJS.Timeout[] = []
    let waited = false
    const done = (end: Conversation['end']): void => {
      for (const timer of timers) clearTimeout(timer)
      socket.destroy()
      resolve({ received: new Uint8Array(Buffer.concat(chunks)), end })
    }
    const ended = (): void => {
      const late = manner === 'hold' && performance.now() - startedAt > 0.7 * deadlineMs
      done(late ? 'at the deadline' : waited ? 'waiting' : 'closed')
    }
    socket.on('data', (chunk: Uint8Array) => chunks.push(chunk))
    socket.once('end', ended)
    // Treats a reset as a close: with unread input, Go sends RST where Node.js sends FIN.
    socket.once('error', ended)
    socket.once('close', ended)
    if (bytes.length > 0) socket.write(bytes)
    if (manner === 'finish') socket.end()
    if (manner === 'linger')
      timers.push(
        setTimeout(async () => {
          await isAwake?.()
          waited = true
          socket.end()
        }, QUIET_MS),
      )
    timers.push(setTimeout(() => done('waiting'), deadlineMs + LATE_MS))
  })
}
