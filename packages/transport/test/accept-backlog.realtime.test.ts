// Tests that a process with a slow event loop detects an accept backlog, and then accepts more connections per turn.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { encodePacketFrame } from '../src/sockets/dskit-packets.ts'
import { type TcpOptions, tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { Recorder } from './recorder.ts'

/** The floods need an accept queue of 400 connections, which only Linux reports. That of macOS holds 128. */
const QUEUE_LIMIT_FILE = '/proc/sys/net/core/somaxconn'
const hasLongAcceptQueue = existsSync(QUEUE_LIMIT_FILE) && Number(readFileSync(QUEUE_LIMIT_FILE, 'utf8')) >= 400

describe.skipIf(!hasLongAcceptQueue)('a transport in a process with a slow event loop', () => {
  const TURN_MS = 50
  const SENDER = `const [port, count, hex] = process.argv.slice(1)
    let written = 0
    for (let index = 0; index < count; index++)
      require('node:net').connect(port, '127.0.0.1').on('error', () => {})
        .end(Buffer.from(hex, 'hex'), () => ++written == count && console.log('sent'))`

  /**
   * Returns a transport with `count` inbound packets in flight, and a function that runs slow turns until a condition
   * holds.
   */
  async function flooded(count: number, options: TcpOptions = {}) {
    const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, ...options })
    onTestFinished(() => transport.close())
    const seen = new Recorder()
    const port = Number((await transport.listen(seen)).bound.split(':')[1])
    const frame = Buffer.from(encodePacketFrame('127.0.0.1:1', Uint8Array.of(1))).toString('hex')
    const sender = spawn(process.execPath, ['-e', SENDER, `${port}`, `${count}`, frame])
    onTestFinished(() => void sender.kill())
    await once(sender, 'spawn')
    const slowTurnsUntil = async (isDone: () => boolean): Promise<void> => {
      while (!isDone()) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TURN_MS)
        await new Promise((resolve) => setImmediate(resolve))
      }
    }
    return { transport, seen, port, slowTurnsUntil, handles: () => transport.stats().detail?.listening_handles ?? 0 }
  }

  it('accepts several connections per turn without losing packets', async () => {
    const { transport, seen, slowTurnsUntil } = await flooded(400)
    let mostInOneTurn = 0
    let before = 0
    let hadBacklog = false
    await slowTurnsUntil(() => {
      mostInOneTurn = Math.max(mostInOneTurn, seen.packets.length - before)
      before = seen.packets.length
      hadBacklog ||= transport.hasBacklog!()
      return before === 400
    })
    expect(mostInOneTurn).toBeGreaterThanOrEqual(8)
    expect([hadBacklog, transport.hasBacklog!()]).toEqual([true, false])
    expect(transport.stats().detail?.accept_errors_total).toBe(0)
  }, 60_000)

  it('frees its port when it closes while handles are being added', async () => {
    const { transport, port, slowTurnsUntil, handles } = await flooded(400)
    await slowTurnsUntil(() => handles() >= 3)
    await transport.close()
    const next = tcpTransport({ bindAddress: '127.0.0.1', bindPort: port })
    onTestFinished(() => next.close())
    await expect(next.listen(new Recorder())).resolves.toMatchObject({ bound: `127.0.0.1:${port}` })
  }, 60_000)

  it('keeps one handle with maxAcceptsPerTurn: 1', async () => {
    const { seen, slowTurnsUntil, handles } = await flooded(50, { maxAcceptsPerTurn: 1 })
    await slowTurnsUntil(() => seen.packets.length === 50)
    expect(handles()).toBe(1)
  }, 60_000)

  it('keeps one handle and reports no error if the platform is Windows', async () => {
    const { platform } = process
    Object.defineProperty(process, 'platform', { value: 'win32' })
    onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }))
    const { transport, seen, slowTurnsUntil, handles } = await flooded(50)
    await slowTurnsUntil(() => seen.packets.length === 50)
    expect([handles(), transport.stats().detail?.accept_errors_total]).toEqual([1, 0])
  }, 60_000)

  it.each(['/nonexistent/node', '/nonexistent/application'])(
    'counts an error and continues with one handle when its executable is %s',
    async (execPath) => {
      const { transport, seen, slowTurnsUntil, handles } = await flooded(30)
      const own = process.execPath
      process.execPath = execPath
      onTestFinished(() => {
        process.execPath = own
      })
      await slowTurnsUntil(() => seen.packets.length === 30)
      expect([handles(), transport.stats().detail?.accept_errors_total]).toEqual([1, 1])
    },
    60_000,
  )
})
