// Checks the invariants that the stateful classes state beside their fields, after each step of a random history.
// Private counts are checked through their effect: a limit must apply exactly when a simple model reaches it.
import { EventEmitter, getEventListeners } from 'node:events'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type Deferred, deferred } from '@hearsay/runtime/internal'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { memoryNetwork, seededRandom } from '../src/memory-network.ts'
import { AcceptBacklog } from '../src/sockets/accept-backlog.ts'
import { PacketReader, packetConnection } from '../src/sockets/dskit-packets.ts'
import { InboundConnections } from '../src/sockets/inbound-connections.ts'
import { Connections, SocketStream } from '../src/sockets/tcp.ts'
import { TicketGate } from '../src/sockets/tls.ts'
import { DatagramSender, udpTcpTransport } from '../src/sockets/udp-tcp.ts'
import { type WaitingPacket, WriterPool } from '../src/sockets/writer-pool.ts'
import { Counters, DialBudget, type Lane, MAX_DIALS_PER_PEER, type TransportStream } from '../src/transport.ts'
import { type RecordedStream, Recorder, receive, text } from './recorder.ts'
import { VirtualClock } from './virtual-clock.ts'

/** Random steps. An action that is listed twice is twice as likely. `pick` selects its target. */
const history = <const Action>(...actions: Action[]) =>
  fc.array(fc.record({ action: fc.constantFrom(...actions), pick: fc.nat(59), size: fc.nat(9) }), {
    maxLength: 50,
    size: 'max',
  })
const few = { numRuns: runs(500) }
const upTo = (max: number): fc.Arbitrary<number> => fc.integer({ min: 1, max })
const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)
const peerOf = (pick: number): string => `10.0.0.${pick % 3}:7946`
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** A socket without I/O, whose events the test emits. */
class FakeSocket extends EventEmitter {
  bytesRead = 0
  bytesWritten = 0
  destroyed = false
  pause(): void {}
  resume(): void {}
  end(): void {}
  destroy(): void {
    this.destroyed = true
  }
  get asSocket(): Socket {
    return this as unknown as Socket
  }
}

it('WriterPool writes or drops each packet once, within its limits of queue, dials and writers', async () => {
  const steps = history('send', 'send', 'send', 'connect', 'finish', 'finish', 'wait')
  await fc.assert(
    fc.property(upTo(4), fc.option(upTo(4), { nil: undefined, freq: 2 }), steps, async (writers, dials, steps) => {
      const clock = new VirtualClock()
      const waiting = new Map<Uint8Array, { to: string; deadline: number }>()
      const slow = new Set<string>()
      type Write = WaitingPacket & { isDialling: boolean; isSlow: boolean; connected(): void; done(ok: boolean): void }
      const writes: Write[] = []
      const pool = new WriterPool(
        {
          maxConcurrentWrites: writers,
          maxConcurrentDials: dials,
          acquireWriterTimeoutMs: 12,
          maxWaitingPackets: 4,
          maxWaitingBytes: 16,
          slowPeerMs: 1e6,
        },
        {
          now: clock.now,
          schedule: clock.schedule,
          write(packet, connected, done) {
            expect(waiting.delete(packet.payload)).toBe(true)
            writes.push({ ...packet, isDialling: true, isSlow: slow.has(packet.to), connected, done })
          },
          dropped(reason, peer) {
            const [payload, { to, deadline }] = [...waiting].at(reason === 'queue-full' ? -1 : 0)!
            expect(peer).toBe(to)
            if (reason === 'queue-full') expect(isOverLimit()).toBe(true)
            if (reason === 'no-writer') expect(clock.nowMs).toBe(deadline)
            waiting.delete(payload)
          },
        },
      )
      const isOverLimit = (): boolean => waiting.size > 4 || sum([...waiting.keys()].map(({ length }) => length)) > 16
      for (const { action, pick, size } of steps) {
        const write = writes[pick % writes.length]
        if (action === 'send') {
          const payload = new Uint8Array(size)
          waiting.set(payload, { to: peerOf(pick), deadline: clock.nowMs + 12 })
          pool.send(peerOf(pick), payload)
        } else if (action === 'wait') await clock.advance(size)
        else if (action === 'connect' && write?.isDialling) {
          write.isDialling = false
          slow.delete(write.to)
          write.connected()
        } else if (action === 'finish' && write) {
          writes.splice(writes.indexOf(write), 1)
          if (write.isDialling) slow.add(write.to)
          write.done(!write.isDialling)
        }
        const dialling = writes.filter(({ isDialling }) => isDialling)
        expect(isOverLimit()).toBe(false)
        expect(clock.pending).toBe(Math.min(1, waiting.size))
        expect(new Set(dialling.map(({ to }) => to)).size).toBe(dialling.length)
        expect(dialling.length).toBeLessThanOrEqual(dials ?? writers)
        expect(dialling.filter(({ isSlow }) => isSlow).length).toBeLessThanOrEqual(Math.max(1, (dials ?? writers) / 2))
        expect(writes.length).toBeLessThan(writers + (dials ?? 1))
        if (writes.length === 0) expect(waiting.size).toBe(0)
      }
      pool.close()
      for (const { done } of writes) done(false)
      await pool.idle()
      expect([waiting.size, clock.pending]).toEqual([0, 0])
    }),
    few,
  )
})

it('DatagramSender writes gossip in order, and drops a packet exactly when a limit of its queue is reached', async () => {
  const limits = { maxWaitingPackets: 4, maxWaitingPacketsPerPeer: 2, maxWaitingBytes: 16, maxQueuedProbes: 2 }
  await fc.assert(
    fc.property(history('gossip', 'gossip', 'gossip', 'gossip', 'probe', 'settle', 'settle', 'close'), (steps) => {
      const callbacks: ((error: null) => void)[] = []
      const written: Uint8Array[] = []
      const counters = new Counters()
      const send = (packet: Uint8Array, _port: number, _ip: string, onSettled: (error: null) => void): void => {
        written.push(packet)
        callbacks.push(onSettled)
      }
      const sender = new DatagramSender({ send }, counters, limits)
      const waiting: { to: string; packet: Uint8Array }[] = []
      const expected: Uint8Array[] = []
      let drops = 0
      const offer = (to: string, packet: Uint8Array, lane: Lane): void => {
        const fits =
          waiting.length < 4 &&
          waiting.filter((each) => each.to === to).length < 2 &&
          sum(waiting.map((each) => each.packet.length)) + packet.length <= 16
        if (callbacks.length < (lane === 'probe' ? 2 : 1)) expected.push(packet)
        else if (lane === 'gossip' && fits) waiting.push({ to, packet })
        else drops++
        sender.send(to, packet, lane)
      }
      for (const [index, { action, pick, size }] of steps.entries()) {
        if (action === 'settle') {
          if (callbacks.length === 1 && waiting.length > 0) expected.push(waiting.shift()!.packet)
          callbacks.shift()?.(null)
        } else if (action === 'close') {
          drops += waiting.splice(0).length
          sender.close()
        } else offer(peerOf(pick), new Uint8Array(size).fill(index), action)
        expect(written.join(' ')).toBe(expected.join(' '))
        expect(sum(Object.values(counters.stats().drops))).toBe(drops)
      }
      expect(counters.packetsSent).toBe(expected.length)
      expect(counters.packetBytesSent).toBe(sum(expected.map(({ length }) => length)))
    }),
    few,
  )
})

it('DialBudget starts waiting dials in order as slots become free, and keeps no timer or listener of others', async () => {
  await fc.assert(
    fc.property(history('dial', 'dial', 'dial', 'succeed', 'fail', 'abort', 'wait'), async (steps) => {
      const clock = new VirtualClock()
      const budget = new DialBudget(clock.schedule)
      const to = peerOf(0)
      // Leaves two slots.
      for (let count = 2; count < MAX_DIALS_PER_PEER; count++)
        void budget.within(to, { timeoutMs: 12 }, () => new Promise(() => {}))
      type Dial = { id: number; deadline: number; controller: AbortController; end: Deferred }
      const all: Dial[] = []
      const running: Dial[] = []
      let waiting: Dial[] = []
      const started: number[] = []
      const expected: number[] = []
      for (const [id, { action, pick, size }] of steps.entries()) {
        if (action === 'dial') {
          const controller = new AbortController()
          const dial: Dial = { id, deadline: clock.nowMs + 12, controller, end: deferred() }
          all.push(dial)
          waiting.push(dial)
          const run = (): Promise<void> => {
            started.push(id)
            return dial.end.promise
          }
          budget.within(to, { timeoutMs: 12, signal: controller.signal }, run).catch(() => {})
        } else if (action === 'abort') waiting.splice(pick % waiting.length, 1)[0]?.controller.abort()
        else if (action === 'succeed') running.shift()?.end.resolve()
        else if (action === 'fail') running.pop()?.end.reject(new Error('refused'))
        await clock.advance(action === 'wait' ? size : 0)
        waiting = waiting.filter(({ deadline }) => deadline > clock.nowMs)
        for (const dial of waiting.splice(0, 2 - running.length)) {
          running.push(dial)
          expected.push(dial.id)
        }
        expect(started).toEqual(expected)
        expect(clock.pending).toBe(waiting.length)
        expect(sum(all.map(({ controller }) => getEventListeners(controller.signal, 'abort').length))).toBe(
          waiting.length,
        )
      }
    }),
    { numRuns: runs(200) },
  )
})

it('Counters counts every drop, and reports the first 1,024 of each burst in order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(0, 1, 2, 1023, 1024, 1025), { maxLength: 4 }), async (bursts) => {
      const [counters, seen] = [new Counters(), new Recorder()]
      counters.reportTo(seen)
      for (const burst of bursts) {
        const details = Array.from({ length: burst }, (_, index) => `${index}`)
        for (const detail of details) counters.dropped('closed', undefined, detail)
        expect(seen.drops.length).toBe(0)
        await Promise.resolve()
        const reported = seen.drops.splice(0).map(({ detail }) => detail)
        expect(reported.join()).toBe(details.slice(0, 1024).join())
      }
      expect(counters.stats().drops.closed ?? 0).toBe(sum(bursts))
    }),
    { numRuns: runs(20) },
  )
})

it('AcceptBacklog exists exactly after a full turn, and has one timer while it watches and none otherwise', async () => {
  await fc.assert(
    fc.property(upTo(3), history('accept', 'accept', 'turn'), (capacity, steps) => {
      const timers: (() => void)[] = []
      const backlog = new AcceptBacklog({
        now: () => 0,
        cpuWaitMs: () => 0,
        schedule(_, run) {
          timers.push(run)
          return () => {}
        },
        acceptsPerTurn: () => capacity,
        onPersistent() {},
      })
      let accepted = 0
      let wasFull = false
      for (const { action } of steps) {
        if (action === 'accept') {
          accepted++
          backlog.accepted()
        } else {
          wasFull = accepted >= capacity
          accepted = 0
          timers.shift()?.()
        }
        expect(backlog.exists).toBe(wasFull)
        expect(timers.length).toBe(wasFull || accepted > 0 ? 1 : 0)
      }
    }),
    few,
  )
})

it('InboundConnections evicts exactly above its limit, and takes the oldest connection of a busiest host', async () => {
  await fc.assert(
    fc.property(upTo(5), history('add', 'add', 'add', 'close', 'remove'), async (limit, steps) => {
      const inbound = new InboundConnections(limit)
      const all: [Socket, string][] = []
      const open = new Map<Socket, string>()
      const socketsOf = (peer: string): Socket[] => [...open.keys()].filter((socket) => open.get(socket) === peer)
      for (const { action, pick } of steps) {
        const known = all[pick % all.length]
        if (action === 'add') {
          const socket = new FakeSocket().asSocket
          all.push([socket, peerOf(pick)])
          open.set(socket, peerOf(pick))
          const evicted = inbound.add(socket, peerOf(pick))
          expect(evicted !== undefined).toBe(open.size > limit)
          if (!evicted) continue
          expect(socketsOf(evicted[1]).indexOf(evicted[0])).toBe(0)
          expect(socketsOf(evicted[1]).length).toBe(Math.max(...[0, 1, 2].map((at) => socketsOf(peerOf(at)).length)))
          open.delete(evicted[0])
        } else if (known) {
          if (action === 'close') known[0].emit('close')
          else inbound.remove(...known)
          open.delete(known[0])
        }
      }
      const idle = inbound.idle(1e6).then(() => 'idle')
      for (const [socket] of all) socket.emit('close')
      expect(await Promise.race([idle, turn()])).toBe('idle')
    }),
    few,
  )
})

it("Connections counts each socket's bytes once, and destroyAll resolves when the last one has closed", async () => {
  await fc.assert(
    fc.property(history('track', 'transfer', 'transfer', 'close'), async (steps) => {
      const connections = new Connections()
      const open: FakeSocket[] = []
      let [read, written] = [0, 0]
      for (const { action, pick, size } of steps) {
        const socket = open[pick % open.length]
        if (action === 'track') {
          open.push(new FakeSocket())
          connections.track(open.at(-1)!.asSocket)
        } else if (action === 'close') open.splice(pick % open.length, 1)[0]?.emit('close')
        else if (socket) {
          socket.bytesRead += size
          socket.bytesWritten += pick
          read += size
          written += pick
        }
        expect([connections.size, connections.bytesRead, connections.bytesWritten]).toEqual([
          open.length,
          read,
          written,
        ])
      }
      const destroyed = connections.destroyAll().then(() => 'destroyed')
      for (const socket of open) {
        expect([socket.destroyed, await Promise.race([destroyed, turn()])]).toEqual([true, undefined])
        socket.emit('close')
      }
      expect(await Promise.race([destroyed, turn()])).toBe('destroyed')
    }),
    few,
  )
})

it('PacketReader ends each packet once, and drops the largest exactly when the memory limit is exceeded', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const timeouts = { firstByteTimeoutMs: 10, idleTimeoutMs: 10, totalTimeoutMs: 10 }
  await fc.assert(
    fc.property(history('accept', 'accept', 'data', 'data', 'data', 'data', 'end', 'close', 'wait'), (steps) => {
      vi.clearAllTimers()
      const reader = new PacketReader({ maxPacketBytes: 1000, maxUnfinishedBytes: 2000, ...timeouts })
      const sockets: FakeSocket[] = []
      /** The memory of each unfinished packet, with 256 bytes of overhead for each chunk. */
      const held = new Map<FakeSocket, number>()
      const accept = (socket: FakeSocket): void => {
        let before: number[] = []
        let own = 0
        sockets.push(socket)
        held.set(socket, 0)
        reader.accept(socket.asSocket, {
          packetBegun() {},
          packetEnded() {
            before = [...held.values()]
            own = held.get(socket)!
            expect(held.delete(socket)).toBe(true)
          },
          dropped(reason) {
            if (reason === 'queue-full') expect([sum(before) > 2000, own]).toEqual([true, Math.max(...before)])
          },
          packet() {},
          stream() {},
          unknown() {},
          active() {},
        })
      }
      for (const { action, pick, size } of steps) {
        if (action === 'accept') accept(new FakeSocket())
        const socket = sockets.at(action === 'accept' ? -1 : -1 - (pick % 3))
        if (action === 'wait') vi.advanceTimersByTime(size)
        else if (action === 'end' || action === 'close') socket?.emit(action)
        else if (socket) {
          const chunk = Buffer.alloc(1 + 50 * size, packetConnection)
          if (held.has(socket)) held.set(socket, held.get(socket)! + chunk.length + 256)
          socket.emit('data', chunk)
        }
        expect(sum([...held.values()])).toBeLessThanOrEqual(2000)
        expect(vi.getTimerCount()).toBe(2 * held.size)
      }
    }),
    few,
  )
})

/** Asserts that a closed stream received a prefix of `written`, all of it before an end, and finally one close. */
function expectOrderlyEvents(received: RecordedStream, written: string): void {
  const kinds = received.events.map((event) => (event.startsWith('data') ? 'data' : event)).join()
  expect(kinds).toMatch(/^(data,)*(end,close|(end,)?close with error)$/)
  expect(text(received)).toBe(kinds.includes('end') ? written : written.slice(0, text(received).length))
}

it('SocketStream delivers data in order, at most one end and one close, whenever receive is called', async () => {
  const steps = fc.array(fc.constantFrom('data', 'data', 'peer ends', 'end', 'receive', 'turn', 'destroy', 'reset'))
  await fc.assert(
    fc.property(steps, async (actions) => {
      const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() }).pause()
      const stream = new SocketStream({ socket: socket as Socket, raw: socket as Socket }, peerOf(0), new Counters())
      let received: RecordedStream | undefined
      let written = ''
      for (const [index, action] of actions.entries()) {
        if (action === 'data' && !actions.slice(0, index).includes('peer ends')) {
          written += index
          socket.push(`${index}`)
        } else if (action === 'peer ends') socket.push(null)
        else if (action === 'receive') received ??= receive(stream)
        else if (action === 'reset') socket.destroy(new Error('reset'))
        else if (action === 'turn') await turn()
        else if (action !== 'data') stream[action]()
      }
      received ??= receive(stream)
      await turn()
      stream.destroy()
      await turn()
      expectOrderlyEvents(received, written)
      if (!actions.includes('end')) expect(received.events.at(-1)).toBe('close with error')
    }),
    few,
  )
})

it('MemoryStream delivers data in order, at most one end and one close, across cuts and varying delays', async () => {
  const steps = history('write', 'write', 'write', 'write', 'wait', 'wait', 'cut', 'heal', 'receive', 'stop')
  await fc.assert(
    fc.property(fc.integer(), steps, async (seed, steps) => {
      const [clock, random] = [new VirtualClock(), seededRandom(seed)]
      const network = memoryNetwork({ schedule: clock.schedule, delayMs: () => 5 * random() })
      const [near, far] = [new Recorder(), new Recorder()]
      const dialler = network.transport(peerOf(0))
      await Promise.all([dialler.listen(near), network.transport(peerOf(1)).listen(far)])
      const dialled = dialler.dial(peerOf(1), { timeoutMs: 100 })
      await clock.advance(10)
      const streams: TransportStream[] = [await dialled, far.streams[0]!.stream]
      const written = ['', '']
      const isStopped = [false, false]
      let received: RecordedStream | undefined
      for (const [index, { action, pick, size }] of steps.entries()) {
        const side = pick % 2
        if (action === 'write') {
          if (!isStopped[side]) written[side] += `${index};`
          streams[side]!.write(Buffer.from(`${index};`))
        } else if (action === 'stop') {
          isStopped[side] = true
          streams[side]![size < 3 ? 'destroy' : 'end']()
        } else if (action === 'wait') await clock.advance(size)
        else if (action === 'receive') received ??= receive(streams[0]!)
        else network[action](peerOf(side), peerOf(1 - side))
      }
      received ??= receive(streams[0]!)
      network.heal()
      for (const stream of streams) stream.end()
      await clock.advance(100)
      expectOrderlyEvents(received, written[1]!)
      expectOrderlyEvents(far.streams[0]!, written[0]!)
    }),
    few,
  )
})

it('a memory network and its transports account for every packet and byte, under loss, cuts and closes', async () => {
  const steps = history('listen', 'listen', 'send', 'send', 'send', 'send', 'send', 'wait', 'cut', 'heal', 'close')
  await fc.assert(
    fc.property(fc.integer(), steps, async (seed, steps) => {
      const clock = new VirtualClock()
      const faults = { delayMs: 3, loss: 0.2, duplicate: 0.3, reorder: 0.3 }
      const network = memoryNetwork({ schedule: clock.schedule, random: seededRandom(seed), ...faults })
      const transports = [0, 1, 2].map((index) => network.transport(peerOf(index)))
      const seen = new Recorder()
      for (const { action, pick, size } of steps) {
        const transport = transports[pick % 3]!
        if (action === 'listen') await transport.listen(seen).catch(() => {})
        else if (action === 'send') transport.send(peerOf(pick >> 2), new Uint8Array(size), 'gossip')
        else if (action === 'wait') await clock.advance(size)
        else if (action === 'close') void transport.close()
        else network[action](peerOf(pick), peerOf(size))
      }
      await clock.advance(100)
      const { sent, duplicated, delivered, lost, cut, unclaimed } = network.stats()
      const stats = transports.map((transport) => transport.stats())
      expect(delivered + lost + cut + unclaimed).toBe(sent + duplicated)
      expect(sum(stats.map(({ packetsSent }) => packetsSent))).toBe(sent)
      const offered = steps.filter(({ action }) => action === 'send').length
      expect(sent + sum(stats.flatMap(({ drops }) => Object.values(drops)))).toBe(offered)
      expect([seen.packets.length, sum(stats.map((each) => each.packetsReceived))]).toEqual([delivered, delivered])
      expect(sum(stats.map((each) => each.packetBytesReceived))).toBe(
        sum(seen.packets.map(({ bytes }) => bytes.length)),
      )
    }),
    few,
  )
})

it('SocketTransport opens at most once, never after close, and drops exactly the packets sent while not open', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('listen', 'send', 'send', 'settle', 'settle', 'close')), async (actions) => {
      const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
      const calls: Promise<unknown>[] = []
      const opened: { bound: string; wasClosed: boolean }[] = []
      const expected = { sent: 0, dropped: 0 }
      let isClosed = false
      for (const action of [...actions, 'close', 'settle', 'send']) {
        if (action === 'listen') {
          const listening = transport.listen(new Recorder())
          calls.push(listening.then(({ bound }) => opened.push({ bound, wasClosed: isClosed })).catch(() => {}))
        } else if (action === 'close') {
          isClosed = true
          calls.push(transport.close())
        } else if (action === 'settle') await Promise.all(calls)
        else {
          expected[opened.length > 0 && !isClosed ? 'sent' : 'dropped']++
          transport.send(opened[0]?.bound ?? '127.0.0.1:0', Uint8Array.of(1), 'probe')
        }
      }
      const { packetsSent, drops } = transport.stats()
      expect({ sent: packetsSent, dropped: drops.closed }).toEqual(expected)
      expect(opened.map(({ wasClosed }) => wasClosed).join()).toMatch(/^(false)?$/)
    }),
    few,
  )
})

it('TicketGate forwards writes in order, and holds back only those since its last write while released', async () => {
  await fc.assert(
    fc.property(history('write', 'write', 'hold', 'release'), (steps) => {
      let [written, due, forwarded] = ['', '', '']
      let isHolding = false
      const write = (chunk: Buffer, done?: () => void): void => {
        forwarded += chunk
        done?.()
      }
      const gate = new TicketGate(Object.assign(new FakeSocket(), { write }).asSocket)
      for (const [index, { action }] of steps.entries()) {
        if (action === 'write') {
          written += `${index};`
          if (!isHolding) due = written
          gate.write(`${index};`)
        } else {
          isHolding = action === 'hold'
          gate[action]()
        }
        expect(forwarded).toBe(due)
      }
    }),
    few,
  )
})
