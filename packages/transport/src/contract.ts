/**
 * The tests that every {@link Transport} has to pass. They need no particular test framework: pass `describe` and `it`
 * of vitest, jest or `node:test`, and a function that creates two transports which can reach each other.
 */
import assert from 'node:assert/strict'
import {
  assertSameBytes,
  type ContractTest,
  deliver,
  dial,
  eventually,
  listen,
  type MakeTransports,
  pattern,
  pause,
  record,
  type Side,
  streamPair,
  WAIT_TIMEOUT_MS,
  withPair,
} from './contract-kit.ts'

export type { ContractTest, MakeTransports, TransportPair } from './contract-kit.ts'

/**
 * Declares the transport contract tests. Each test calls `make` for two transports that are not listening yet, closes
 * both afterwards, and then calls `cleanup`. The network between them must not lose or duplicate packets on purpose.
 *
 * ```ts
 * import { describe, it } from 'node:test'
 *
 * transportContract(async () => {
 *   const network = memoryNetwork()
 *   return { a: network.transport(), b: network.transport(), cleanup: async () => {} }
 * }, { describe, it })
 * ```
 */
export function transportContract(make: MakeTransports, { describe, it }: ContractTest): void {
  const itWithPair = (title: string, body: (a: Side, b: Side) => Promise<void>) => it(title, () => withPair(make, body))

  describe('packets', () => {
    itWithPair('arrive whole and unchanged: one byte', async (a, b) => {
      assertSameBytes((await deliver(a, b, Uint8Array.of(0))).bytes, Uint8Array.of(0))
    })

    itWithPair('arrive whole and unchanged: every byte value', async (a, b) => {
      const packet = Uint8Array.from({ length: 512 }, (_, i) => i & 255)
      assertSameBytes((await deliver(a, b, packet)).bytes, packet)
    })

    itWithPair('arrive whole and unchanged: as large as the budget allows', async (a, b) => {
      const packet = pattern(a.transport.packetBudgetBytes)
      assertSameBytes((await deliver(a, b, packet)).bytes, packet)
    })

    itWithPair('arrive in both lanes, and also at the sender itself', async (a, b) => {
      await eventually('a probe arrives', () => {
        if (b.packets.length === 0) a.transport.send(b.listening.advertised, Uint8Array.of(1), 'probe')
        return b.packets.length > 0
      })
      await deliver(a, a, Uint8Array.of(2))
    })

    itWithPair("carry their sender's advertised address, which can be replied to", async (a, b) => {
      const { from } = await deliver(a, b, Uint8Array.of(1))
      assert.equal(from, a.listening.advertised)
      await eventually('the answer arrives', () => {
        if (a.packets.length === 0) b.transport.send(from, Uint8Array.of(2), 'gossip')
        return a.packets.length > 0
      })
      assert.equal(a.packets[0]!.from, b.listening.advertised)
    })

    itWithPair(
      'are owned by the receiver: modifying one affects neither the sender nor later packets',
      async (a, b) => {
        const packet = Uint8Array.of(1, 2, 3)
        const first = await deliver(a, b, packet)
        first.bytes.fill(9)
        assertSameBytes(packet, Uint8Array.of(1, 2, 3))
        assertSameBytes((await deliver(a, b, packet)).bytes, Uint8Array.of(1, 2, 3))
      },
    )

    itWithPair('to an address without a listener are lost without an exception', async (a, b) => {
      const gone = b.listening.advertised
      await b.transport.close()
      for (const lane of ['gossip', 'probe'] as const) a.transport.send(gone, Uint8Array.of(1), lane)
      await pause(50)
    })

    itWithPair('to an invalid address are dropped, counted and reported, and cause no exception', async (a) => {
      a.guard.during('send', () => a.transport.send('', Uint8Array.of(1), 'gossip'))
      // A transport with its own address format may treat this as an unknown peer, and lose the packet without
      // reporting a drop.
      await pause(20)
      const counted = Object.values(a.transport.stats().drops).reduce((sum, count) => sum + count, 0)
      assert.equal(a.drops.length, counted)
    })

    itWithPair('that are too large are dropped, counted and reported', async (a, b) => {
      const packet = new Uint8Array(Math.max(a.transport.packetBudgetBytes, 65_507) + 1)
      a.guard.during('send', () => a.transport.send(b.listening.advertised, packet, 'gossip'))
      await eventually('the drop is reported', () => a.drops.length > 0)
      assert.equal(a.drops[0]!.reason, 'packet-too-large')
      assert.equal(a.transport.stats().drops['packet-too-large'], 1)
      assert.equal(b.packets.length, 0)
    })

    itWithPair('are counted, with their payload bytes', async (a, b) => {
      await deliver(a, b, new Uint8Array(100))
      const sent = a.transport.stats()
      const received = b.transport.stats()
      assert.ok(sent.packetsSent >= 1)
      assert.equal(sent.packetBytesSent, sent.packetsSent * 100)
      assert.equal(received.packetsReceived, b.packets.length)
      assert.equal(received.packetBytesReceived, b.packets.length * 100)
    })

    itWithPair('arrive during a burst of gossip to an unreachable peer', async (a, b) => {
      const { transport } = a
      for (let i = 0; i < 50; i++) transport.send('127.0.0.1:9', Uint8Array.of(1), 'gossip')
      let rounds = 0
      await eventually('a probe gets through', () => {
        if (rounds++ % 20 === 0) transport.send(b.listening.advertised, Uint8Array.of(7), 'probe')
        return b.packets.length > 0
      })
      assert.ok(rounds * 5 < WAIT_TIMEOUT_MS)
    })
  })

  describe('streams', () => {
    itWithPair('carry a megabyte in both directions at once, in order and unchanged', async (a, b) => {
      const [near, far] = await streamPair(a, b)
      const there = pattern(1024 * 1024, 1)
      const back = pattern(1024 * 1024, 2)
      for (let offset = 0; offset < there.length; offset += 40_000) {
        a.guard.during('write', () => near.stream.write(there.subarray(offset, offset + 40_000)))
        b.guard.during('write', () => far.stream.write(back.subarray(offset, offset + 40_000)))
      }
      a.guard.during('end', () => near.stream.end())
      b.guard.during('end', () => far.stream.end())
      await eventually('both are closed', () => near.closes.length + far.closes.length === 2)
      assertSameBytes(Buffer.concat(far.chunks), there)
      assertSameBytes(Buffer.concat(near.chunks), back)
      assert.deepEqual([near.closes, far.closes], [[undefined], [undefined]])
      assert.deepEqual([near.ends, far.ends], [1, 1])
    })

    itWithPair('can be half closed: after an end the other side can still write', async (a, b) => {
      const [near, far] = await streamPair(a, b)
      near.stream.write(Uint8Array.of(1, 2, 3))
      near.stream.end()
      await eventually('the end arrives', () => far.ends === 1)
      assertSameBytes(Buffer.concat(far.chunks), Uint8Array.of(1, 2, 3))
      assert.deepEqual([near.closes.length, far.closes.length], [0, 0])
      far.stream.write(Uint8Array.of(4, 5))
      far.stream.end()
      await eventually('both are closed', () => near.closes.length + far.closes.length === 2)
      assertSameBytes(Buffer.concat(near.chunks), Uint8Array.of(4, 5))
      assert.deepEqual([near.closes, far.closes], [[undefined], [undefined]])
    })

    itWithPair('buffer incoming data until `receive` is called', async (a, b) => {
      const stream = await a.transport.dial(b.listening.advertised, { timeoutMs: 5000 })
      stream.write(Uint8Array.of(0))
      await eventually('the stream is accepted', () => b.accepted.length === 1)
      b.accepted[0]!.stream.write(Uint8Array.of(1, 2))
      b.accepted[0]!.stream.end()
      await pause(50)
      const near = record(stream, a.guard)
      await eventually('all of it is there', () => near.ends === 1)
      assertSameBytes(Buffer.concat(near.chunks), Uint8Array.of(1, 2))
    })

    itWithPair('call `onClose` once and last when destroyed, with an error', async (a, b) => {
      const [near, far] = await streamPair(a, b)
      far.stream.write(pattern(100_000))
      a.guard.during('destroy', () => near.stream.destroy())
      near.stream.destroy()
      await eventually('the near end is closed', () => near.closes.length > 0)
      // The peer of a destroyed stream may see a normal end first, and detect the reset only when it writes.
      await eventually('the far end is closed', () => {
        far.stream.write(Uint8Array.of(1))
        if (far.ends > 0) far.stream.end()
        return far.closes.length > 0
      })
      near.stream.write(Uint8Array.of(1))
      near.stream.end()
      near.stream.destroy()
      await pause(30)
      assert.ok(near.closes[0] instanceof Error)
      assert.deepEqual([near.closes.length, far.closes.length], [1, 1])
      assert.deepEqual([near.late, far.late], [0, 0])
    })

    itWithPair('call nothing but `onClose` after they are destroyed in a handler', async (a, b) => {
      const stream = await a.transport.dial(b.listening.advertised, { timeoutMs: 5000 })
      stream.write(Uint8Array.of(0))
      await eventually('the stream is accepted', () => b.accepted.length === 1)
      for (let i = 0; i < 5; i++) b.accepted[0]!.stream.write(pattern(100_000))
      b.accepted[0]!.stream.end()
      await pause(30)
      const near = record(stream, a.guard, { onData: () => stream.destroy() })
      await eventually('it is closed', () => near.closes.length === 1)
      await pause(10)
      assert.deepEqual([near.chunks.length, near.ends, near.closes.length, near.late], [1, 0, 1, 0])
    })

    itWithPair('call `onClose` even if `receive` is called after they closed', async (a, b) => {
      const stream = await a.transport.dial(b.listening.advertised, { timeoutMs: 5000 })
      stream.destroy()
      await pause(30)
      const near = record(stream, a.guard)
      await eventually('the end is reported', () => near.closes.length === 1)
      assert.ok(near.closes[0] instanceof Error)
      assert.equal(near.chunks.length, 0)
    })

    itWithPair('allow `receive` only once', async (a, b) => {
      const near = await dial(a, b)
      assert.throws(() => record(near.stream, a.guard), { code: 'ALREADY_STARTED' })
    })

    itWithPair('can be open in the hundreds concurrently', async (a, b) => {
      b.onStream = (stream) =>
        record(stream, b.guard, { onData: (chunk) => stream.write(chunk), onEnd: () => stream.end() })
      const all = await Promise.all(Array.from({ length: 200 }, () => dial(a, b)))
      for (const [i, near] of all.entries()) {
        near.stream.write(pattern(300, i + 1))
        near.stream.end()
      }
      await eventually('all are closed', () => all.every((near) => near.closes.length === 1))
      for (const [i, near] of all.entries()) assertSameBytes(Buffer.concat(near.chunks), pattern(300, i + 1))
      assert.deepEqual(new Set(all.map((near) => near.closes[0])), new Set([undefined]))
      assert.equal(b.accepted.length, 200)
    })

    itWithPair('are counted', async (a, b) => {
      await streamPair(a, b)
      await streamPair(a, b)
      assert.equal(a.transport.stats().streamsOpened, 2)
      assert.equal(b.transport.stats().streamsAccepted, 2)
    })

    itWithPair('have the dialled address as `remote`', async (a, b) => {
      const [near, far] = await streamPair(a, b)
      assert.equal(near.stream.remote, b.listening.advertised)
      assert.notEqual(far.stream.remote, '')
    })
  })

  describe('dials', () => {
    itWithPair('to an address without a listener are rejected with a code, within their timeout', async (a, b) => {
      const gone = b.listening.advertised
      await b.transport.close()
      const error = await rejection(a.transport.dial(gone, { timeoutMs: 2000 }))
      assert.ok(['DIAL_REFUSED', 'DIAL_TIMEOUT', 'DIAL_FAILED'].includes(error.code), `code ${error.code}`)
      assert.ok(error.message.includes(gone), `the address is named in: ${error.message}`)
      assert.equal(error.address, gone)
    })

    itWithPair('that are aborted before they begin are rejected', async (a, b) => {
      const signal = AbortSignal.abort(new Error('no longer wanted'))
      const error = await rejection(a.transport.dial(b.listening.advertised, { timeoutMs: 2000, signal }))
      assert.equal(error.code, 'ABORTED')
    })

    itWithPair('that are aborted in flight are rejected', async (a, b) => {
      const controller = new AbortController()
      const dialling = a.transport.dial(b.listening.advertised, { timeoutMs: 2000, signal: controller.signal })
      controller.abort(new Error('no longer wanted'))
      const error = await rejection(dialling)
      assert.equal(error.code, 'ABORTED')
      assert.equal((error.cause as Error).message, 'no longer wanted')
    })

    itWithPair('are not affected by a signal that aborts later', async (a, b) => {
      const controller = new AbortController()
      const { advertised } = b.listening
      const near = record(await a.transport.dial(advertised, { timeoutMs: 2000, signal: controller.signal }), a.guard)
      controller.abort()
      near.stream.write(Uint8Array.of(1))
      await eventually('the byte arrives', () => b.accepted[0]?.receivedBytes === 1)
      await pause(20)
      assert.equal(near.closes.length, 0)
    })

    itWithPair('that are pending when the transport closes are rejected', async (a, b) => {
      const dialling = rejection(a.transport.dial(b.listening.advertised, { timeoutMs: 5000 }))
      await a.transport.close()
      assert.equal((await dialling).code, 'CLOSED')
    })

    itWithPair('after the transport closed are rejected', async (a, b) => {
      await a.transport.close()
      const error = await rejection(a.transport.dial(b.listening.advertised, { timeoutMs: 1000 }))
      assert.equal(error.code, 'CLOSED')
    })

    itWithPair('work in both directions concurrently', async (a, b) => {
      const [there, back] = await Promise.all([dial(a, b), dial(b, a)])
      there.stream.write(Uint8Array.of(1))
      back.stream.write(Uint8Array.of(2))
      await eventually(
        'both bytes arrive',
        () => a.accepted[0]?.chunks[0]?.[0] === 2 && b.accepted[0]?.chunks[0]?.[0] === 1,
      )
    })
  })

  describe('opening and closing', () => {
    itWithPair('listens once', async (a) => {
      await assert.rejects(listen(a.transport), { code: 'ALREADY_STARTED' })
    })

    itWithPair('cannot be opened again after closing', async (a) => {
      await a.transport.close()
      await assert.rejects(listen(a.transport), { code: 'CLOSED' })
    })

    it('can be closed before it was opened, while it opens, and many times', async () => {
      const { a, b, cleanup } = await make()
      await a.close()
      const opening = listen(b).catch((error: unknown) => error)
      await Promise.all([b.close(), b.close()])
      await opening
      await b.close()
      await a.close()
      await cleanup()
    })

    itWithPair('ends its streams when it closes, at both ends', async (a, b) => {
      const [near, far] = await streamPair(a, b)
      await a.transport.close()
      assert.equal(near.closes.length, 1)
      assert.ok(near.closes[0] instanceof Error)
      await eventually('the peer notices', () => far.ends + far.closes.length > 0)
    })

    itWithPair('calls no handler after it has closed', async (a, b) => {
      await deliver(a, b, Uint8Array.of(1))
      const [near, far] = await streamPair(a, b)
      for (let i = 0; i < 20; i++) a.transport.send(b.listening.advertised, Uint8Array.of(2), 'gossip')
      near.stream.write(new Uint8Array(100_000))
      await b.transport.close()
      const before = [b.packets.length, b.drops.length, b.accepted.length, far.chunks.length, far.closes.length]
      for (let i = 0; i < 20; i++) a.transport.send(b.listening.advertised, Uint8Array.of(3), 'gossip')
      b.transport.send(a.listening.advertised, Uint8Array.of(4), 'gossip')
      await pause(50)
      assert.deepEqual(
        [b.packets.length, b.drops.length, b.accepted.length, far.chunks.length, far.closes.length],
        before,
      )
      assert.equal(far.late, 0)
    })

    itWithPair('counts what is sent after closing as lost, and does not throw', async (a, b) => {
      await a.transport.close()
      a.transport.send(b.listening.advertised, Uint8Array.of(1), 'gossip')
      assert.equal(a.transport.stats().drops.closed, 1)
    })

    itWithPair('increases `activity`, if there is one, when something arrives', async (a, b) => {
      if (b.transport.activity === undefined) return
      const before = b.transport.activity()
      await deliver(a, b, Uint8Array.of(1))
      const afterPacket = b.transport.activity()
      assert.ok(afterPacket > before)
      await streamPair(a, b)
      assert.ok(b.transport.activity() > afterPacket)
    })
  })
}

interface Rejection extends Error {
  readonly code: string
  readonly address?: string
}

async function rejection(promise: Promise<unknown>): Promise<Rejection> {
  try {
    await promise
  } catch (error) {
    // Check the name instead of using `instanceof`, since the transport may use its own copy of the class.
    assert.ok(error instanceof Error && error.name === 'TransportError', `a TransportError, not ${String(error)}`)
    return error as Rejection
  }
  throw new assert.AssertionError({ message: 'the dial succeeded' })
}
