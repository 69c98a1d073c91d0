// Goal: membership packets use a healthy connection, and an unhealthy one never loses or delays a probe. Method:
// in-memory members with a fake clock.
import type { Lane } from '@hearsay/transport'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { MessagingCore } from '../src/calls/core.ts'
import { PACKET_ACK_INTERVAL_MS, PACKET_STALL_MS } from '../src/sessions/connection.ts'
import { Connections, MAX_PACKET_CONNECTIONS } from '../src/sessions/connections.ts'
import type { MessagingHost } from '../src/sessions/host.ts'
import { IDLE_MS, STALL_MS } from '../src/sessions/liveness.ts'
import { MAX_FULLY_CONNECTED_MEMBERS, REDIAL_MS, REDIAL_UNSUPPORTED_MS } from '../src/sessions/packet-carrier.ts'
import type { MessagingSystem } from '../src/system.ts'
import { BatchWriter, MAX_CARRIED_PACKET_BYTES, readFrames } from '../src/wire/frames.ts'
import { Members, text } from './members.ts'

const PROBE_TIMEOUT_MS = 500

interface Member {
  readonly messaging: MessagingCore
  readonly received: string[]
  readonly resent: string[]
  /** Returns whether the packet was carried. */
  send(to: string, packet: string, lane: Lane, address?: string): boolean
}

class Cluster {
  readonly members = new Members()
  memberCount = 3
  #nowMs = 0
  readonly #timers = new Set<{ readonly at: number; readonly run: () => void }>()
  readonly system: MessagingSystem = {
    now: () => this.#nowMs,
    afterIo: (run) => void setImmediate(run),
    arm: (delayMs, run) => {
      const timer = { at: this.#nowMs + delayMs, run }
      this.#timers.add(timer)
      return () => void this.#timers.delete(timer)
    },
  }

  constructor() {
    onTestFinished(() => this.members.close())
  }

  add(name: string): Member {
    const received: string[] = []
    const resent: string[] = []
    let carrier: Parameters<NonNullable<MessagingHost['carryPackets']>>[0]
    const carryPackets: MessagingHost['carryPackets'] = (given) => {
      carrier = given
      return {
        probeTimeoutMs: PROBE_TIMEOUT_MS,
        memberCount: () => this.memberCount,
        receive: (from, packet) => void received.push(`${from} ${Buffer.from(packet)}`),
        resend: (to, packet) => void resent.push(`${to} ${Buffer.from(packet)}`),
      }
    }
    const messaging = this.members.add(name, { system: this.system }, { carryPackets })
    const send: Member['send'] = (to, packet, lane, address = `${to}:1`) =>
      carrier.send(to, address, Buffer.from(packet), lane)
    return { messaging, received, resent, send }
  }

  /** Members `a` and `b` with an open connection. */
  async pair(): Promise<readonly [Member, Member]> {
    const pair = [this.add('a'), this.add('b')] as const
    await pair[0].messaging.send('b', text('hello'))
    return pair
  }

  /** Silently drops all further data on the first connection, without notifying either side. */
  dropSilently(isDropped = true): void {
    const { near, far } = this.members.links[0]!
    for (const end of [near, far]) {
      end.stalled = isDropped
      end.deliver()
    }
  }

  /** Delivers what is in flight, and runs the timers of the next `ms`. */
  async advance(ms = 0): Promise<void> {
    const untilMs = this.#nowMs + ms
    for (;;) {
      for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve))
      const [next] = Array.from(this.#timers).sort((a, b) => a.at - b.at)
      if (next === undefined || next.at > untilMs) break
      this.#timers.delete(next)
      this.#nowMs = next.at
      next.run()
    }
    this.#nowMs = untilMs
  }
}

const fallbacks = ({ messaging }: Member) => Object.fromEntries(messaging.metrics().packetFallbacks)

describe('a packet on a healthy connection', () => {
  it.each([0, 1])('arrives once, from the advertised address, with %i keys', async (keyCount) => {
    const cluster = new Cluster()
    cluster.members.keys = Array.from({ length: keyCount }, () => new Uint8Array(16))
    const [a, b] = await cluster.pair()
    expect([a.send('b', 'ping', 'probe'), b.send('a', 'news', 'gossip')]).toEqual([true, true])
    await cluster.advance(10_000)
    expect([a.received, b.received, a.resent, b.resent]).toEqual([['b:1 news'], ['a:1 ping'], [], []])
  })

  it('requests at most one acknowledgement per second if it is gossip', async () => {
    const cluster = new Cluster()
    const [a, b] = await cluster.pair()
    const { written } = cluster.members.links[0]!
    const before = written.length
    for (let count = 0; count < 50; count++) {
      await cluster.advance(100)
      a.send('b', 'news', 'gossip')
    }
    await cluster.advance()
    expect([b.received.length, written.length - before]).toEqual([50, 55])
  })

  it('does not interfere with the acknowledgement of messages', async () => {
    const cluster = new Cluster()
    const [a, b] = await cluster.pair()
    const sent = ['1', '2', '3'].map((each) => {
      const taken = a.messaging.send('b', text(each))
      a.send('b', each, each === '2' ? 'gossip' : 'probe')
      return taken
    })
    await Promise.all(sent)
    expect([cluster.members.received('b').length, b.received.length]).toEqual([4, 3])
  })
})

describe('a membership packet falls back to the transport', () => {
  it('when the other side has not offered to carry packets', async () => {
    const cluster = new Cluster()
    const a = cluster.add('a')
    cluster.members.add('b')
    await a.messaging.send('b', text('hello'))
    expect([a.send('b', 'ping', 'probe'), fallbacks(a)]).toEqual([false, { unsupported: 1 }])
  })

  it('when it is too large, or its address differs from that of the connection', async () => {
    const [a] = await new Cluster().pair()
    expect(a.send('b', 'x'.repeat(MAX_CARRIED_PACKET_BYTES + 1), 'gossip')).toBe(false)
    expect(a.send('b', 'ping', 'probe', 'moved:1')).toBe(false)
    expect(fallbacks(a)).toEqual({ 'too-large': 1, unsupported: 1 })
  })

  it('while bulk data is queued ahead of it on the connection', async () => {
    const [a] = await new Cluster().pair()
    const bulk = a.messaging.sendToStore('b', new Uint8Array(1_000_000))
    expect([a.send('b', 'ping', 'probe'), fallbacks(a)]).toEqual([false, { backlogged: 1 }])
    await bulk
    expect(a.send('b', 'ping', 'probe')).toBe(true)
  })

  it('while unread gossip is ahead of it on the connection', async () => {
    const [a] = await new Cluster().pair()
    const carried = Array.from({ length: 200 }, () => a.send('b', 'x'.repeat(1024), 'gossip')).filter(Boolean)
    expect(carried).toHaveLength(80)
  })
})

describe('a connection that is silently dropped', () => {
  it('has each probe resent once through the transport after half the probe timeout, but no gossip', async () => {
    const cluster = new Cluster()
    const [a] = await cluster.pair()
    cluster.dropSilently()
    a.send('b', 'ping', 'probe')
    a.send('b', 'news', 'gossip')
    await cluster.advance(PROBE_TIMEOUT_MS / 2 - 1)
    expect(a.resent).toEqual([])
    await cluster.advance(1)
    expect(a.resent).toEqual(['b:1 ping'])
    await cluster.advance(2 * STALL_MS)
    expect([a.resent, a.messaging.isConnected('b')]).toEqual([['b:1 ping'], false])
  })

  it('is avoided within two seconds even if it carries only gossip, and is used again when it recovers', async () => {
    const cluster = new Cluster()
    const [a] = await cluster.pair()
    cluster.dropSilently()
    for (let ms = 0; ms < PACKET_ACK_INTERVAL_MS + PACKET_STALL_MS; ms += 200) {
      a.send('b', 'news', 'gossip')
      await cluster.advance(200)
    }
    expect([a.send('b', 'news', 'gossip'), fallbacks(a)]).toEqual([false, { stalled: 1 }])
    cluster.dropSilently(false)
    await cluster.advance()
    expect(a.send('b', 'news', 'gossip')).toBe(true)
  })

  it('does not delay a leave because of unacknowledged packets', async () => {
    const cluster = new Cluster()
    const [a] = await cluster.pair()
    cluster.dropSilently()
    a.send('b', 'ping', 'probe')
    const idle = a.messaging.idle(new AbortController().signal).then(() => 'idle')
    expect(await Promise.race([idle, cluster.advance().then(() => 'waiting')])).toBe('idle')
  })
})

describe('connections that carry membership packets', () => {
  it('resend a probe through the transport immediately when they are reset', async () => {
    const cluster = new Cluster()
    const [a] = await cluster.pair()
    cluster.members.links[0]!.far.destroy()
    a.send('b', 'ping', 'probe')
    await cluster.advance()
    expect([a.resent, fallbacks(a)]).toEqual([['b:1 ping'], { 'connection-lost': 1 }])
  })

  it('are opened by the member with the smaller name, and stay open while idle', async () => {
    const cluster = new Cluster()
    const [a, b] = [cluster.add('a'), cluster.add('b')]
    expect([a.send('b', 'ping', 'probe'), b.send('a', 'ping', 'probe')]).toEqual([false, false])
    await cluster.advance(3 * IDLE_MS)
    expect([cluster.members.links.length, b.send('a', 'ping', 'probe')]).toEqual([1, true])
  })

  it('are opened one at a time', async () => {
    const cluster = new Cluster()
    const [a] = ['a', 'b', 'c'].map((name) => cluster.add(name))
    for (const linkCount of [1, 2]) {
      for (const name of ['b', 'c']) a!.send(name, 'ping', 'probe')
      await cluster.advance()
      expect(cluster.members.links).toHaveLength(linkCount)
    }
  })

  it('are not opened in a large cluster', async () => {
    const cluster = new Cluster()
    cluster.memberCount = MAX_FULLY_CONNECTED_MEMBERS + 1
    cluster.add('b')
    cluster.add('a').send('b', 'ping', 'probe')
    await cluster.advance()
    expect(cluster.members.links).toEqual([])
  })

  it.each([
    ['unreachable', REDIAL_MS],
    ['memberlistOnly', REDIAL_UNSUPPORTED_MS],
  ] as const)('are redialled for a member that was %s after %i ms', async (problem, delayMs) => {
    const cluster = new Cluster()
    const a = cluster.add('a')
    cluster.add('b')
    cluster.members[problem].add('b')
    const linksAfterPing = async (ms: number): Promise<number> => {
      a.send('b', 'ping', 'probe')
      await cluster.advance(ms)
      return cluster.members.links.length
    }
    await linksAfterPing(delayMs - 1)
    cluster.members[problem].clear()
    expect([await linksAfterPing(1), await linksAfterPing(0)]).toEqual([0, 1])
  })

  it('are closed when idle above the connection limit, even if they carry packets', async () => {
    const cluster = new Cluster()
    const a = cluster.add('a')
    cluster.memberCount = 100
    const names = Array.from({ length: MAX_PACKET_CONNECTIONS + 10 }, (_, index) => `m${index}`)
    for (const name of names) cluster.add(name)
    await Promise.all(names.map((name) => a.messaging.send(name, text('hello'))))
    for (let ms = 0; ms < IDLE_MS + 10_000; ms += 10_000) {
      for (const name of names) a.send(name, 'ping', 'probe')
      await cluster.advance(10_000)
    }
    expect(a.messaging.metrics().openConnections).toBe(MAX_PACKET_CONNECTIONS)
  })
})

describe('a received packet frame', () => {
  it.each([
    ['packet-unexpected', undefined, 1],
    ['packet-too-large', 'b:1', MAX_CARRIED_PACKET_BYTES + 1],
  ])('is dropped as %s', (reason, packetAddress, sizeBytes) => {
    const machine = new Connections<string>()
    machine.handle({ kind: 'opened', connection: 1, member: 'b', run: '', attempt: undefined, packetAddress }, 0)
    const writer = new BatchWriter(0)
    writer.write({ kind: 'packet', wantsAck: false, body: new Uint8Array(sizeBytes) })
    const effects = machine.handle({ kind: 'batch', connection: 1, bytes: writer.finish() }, 0)
    expect(effects).toContainEqual({ kind: 'ignored', reason, count: 1 })
    expect(effects.flatMap((effect) => (effect.kind === 'packets' ? effect.packets : []))).toEqual([])
  })

  it('is malformed without its flags', () => {
    expect(readFrames(Uint8Array.of(10, 0, 0, 0, 0))).toBeUndefined()
  })
})
