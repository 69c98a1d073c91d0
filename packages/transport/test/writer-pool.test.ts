// Tests the order of packet writes, using a virtual clock. Dials take 2 s to dead peers and 1 ms to live ones.
import { beforeEach, describe, expect, it } from 'vitest'
import { WriterPool, type WriterPoolLimits } from '../src/sockets/writer-pool.ts'
import { VirtualClock } from './virtual-clock.ts'

const limits: WriterPoolLimits = {
  maxConcurrentWrites: 3,
  acquireWriterTimeoutMs: 250,
  maxWaitingPackets: 10,
  maxWaitingBytes: 1000,
  slowPeerMs: 30_000,
}

let clock: VirtualClock
let log: string[]
let dead: Set<string>

beforeEach(() => {
  clock = new VirtualClock()
  log = []
  dead = new Set(['dead-1', 'dead-2', 'dead-3', 'dead-4'])
})

function pool(changes: Partial<WriterPoolLimits> = {}): WriterPool {
  return new WriterPool(
    { ...limits, ...changes },
    {
      now: clock.now,
      schedule: clock.schedule,
      dropped: (reason, peer) => log.push(`${clock.nowMs} ${reason} ${peer}`),
      write({ to }, connected, done) {
        log.push(`${clock.nowMs} dial ${to}`)
        if (dead.has(to)) {
          clock.schedule(2000, () => done(false))
        } else {
          clock.schedule(1, connected)
          clock.schedule(5, () => {
            log.push(`${clock.nowMs} done ${to}`)
            done(true)
          })
        }
      },
    },
  )
}

const one = new Uint8Array(1)

describe('WriterPool', () => {
  it('drops a fourth packet after 250 ms while three dials are blocked', async () => {
    const writers = pool()
    for (const to of ['dead-1', 'dead-2', 'dead-3', 'alive']) writers.send(to, one)
    await clock.advance(249)
    expect(log).toEqual(['0 dial dead-1', '0 dial dead-2', '0 dial dead-3'])
    await clock.advance(1)
    expect(log.at(-1)).toBe('250 no-writer alive')
  })

  it('with a separate limit for dials, writes to a live peer while more dials than writers are blocked', async () => {
    const writers = pool({ maxConcurrentDials: 5 })
    for (const to of [...dead, 'alive', 'other']) writers.send(to, one)
    await clock.advance(10)
    expect(log.slice(dead.size)).toEqual(['0 dial alive', '1 dial other', '5 done alive', '6 done other'])
  })

  it('allows one dial at a time per peer, leaving writers free for other peers', async () => {
    const writers = pool()
    for (const to of ['dead-1', 'dead-1', 'dead-1', 'alive']) writers.send(to, one)
    await clock.advance(300)
    expect(log).toEqual([
      '0 dial dead-1',
      '0 dial alive',
      '5 done alive',
      '250 no-writer dead-1',
      '250 no-writer dead-1',
    ])
  })

  it('writes to one peer concurrently once its dials succeed', async () => {
    const writers = pool()
    for (let i = 0; i < 3; i++) writers.send('alive', one)
    await clock.advance(100)
    expect(log).toEqual([
      '0 dial alive',
      '1 dial alive',
      '2 dial alive',
      '5 done alive',
      '6 done alive',
      '7 done alive',
    ])
  })

  it('limits peers whose last dial failed to one of three writers, and lets other packets overtake', async () => {
    const writers = pool()
    for (const to of ['dead-1', 'dead-2', 'dead-3']) writers.send(to, one)
    await clock.advance(2000)
    log.length = 0
    for (const to of ['dead-1', 'dead-2', 'dead-3', 'alive']) writers.send(to, one)
    await clock.advance(250)
    expect(log).toEqual([
      '2000 dial dead-1',
      '2000 dial alive',
      '2005 done alive',
      '2250 no-writer dead-2',
      '2250 no-writer dead-3',
    ])
  })

  it('stops treating a peer as slow after a successful dial or a timeout', async () => {
    const writers = pool({ maxConcurrentWrites: 4 })
    for (const to of ['dead-1', 'dead-2', 'dead-3']) writers.send(to, one)
    await clock.advance(2000)
    dead.delete('dead-1')
    writers.send('dead-1', one)
    await clock.advance(10)
    log.length = 0
    // dead-2 and dead-3 occupy the two slots for slow peers. dead-1 is no longer slow, so it needs no such slot.
    for (const to of ['dead-2', 'dead-3', 'dead-1']) writers.send(to, one)
    expect(log).toEqual(['2010 dial dead-2', '2010 dial dead-3', '2010 dial dead-1'])
    await clock.advance(40_000)
    log.length = 0
    for (const to of ['dead-2', 'dead-3', 'dead-4', 'alive']) writers.send(to, one)
    expect(log.map((line) => line.split(' ').slice(1).join(' '))).toEqual([
      'dial dead-2',
      'dial dead-3',
      'dial dead-4',
      'dial alive',
    ])
  })

  it('starts queued packets in order as writers become free', async () => {
    const writers = pool({ maxConcurrentWrites: 1 })
    for (const to of ['a', 'b', 'c']) writers.send(to, one)
    await clock.advance(100)
    expect(log.filter((line) => line.includes('dial'))).toEqual(['0 dial a', '5 dial b', '10 dial c'])
  })

  it('has at least one writer', async () => {
    const writers = pool({ maxConcurrentWrites: 0 })
    writers.send('a', one)
    expect(log).toEqual(['0 dial a'])
  })

  it('limits the number and total size of queued packets', () => {
    const writers = pool({ maxConcurrentWrites: 1 })
    writers.send('dead-1', one)
    for (let i = 0; i < 12; i++) writers.send(`w${i}`, one)
    expect(log.slice(1)).toEqual(['0 queue-full w10', '0 queue-full w11'])
    const heavy = pool({ maxConcurrentWrites: 1 })
    log.length = 0
    heavy.send('dead-1', one)
    heavy.send('w0', new Uint8Array(999))
    heavy.send('w1', new Uint8Array(2))
    expect(log.slice(1)).toEqual(['0 queue-full w1'])
  })

  it('becomes idle, with no timer set, once all packets are written or dropped', async () => {
    const writers = pool({ maxConcurrentWrites: 1 })
    let idle = false
    writers.send('a', one)
    writers.send('b', one)
    void writers.idle().then(() => {
      idle = true
    })
    await clock.advance(9)
    expect(idle).toBe(false)
    await clock.advance(1)
    expect(idle).toBe(true)
    expect(clock.pending).toBe(0)
  })

  it('resets its timer if the timer fires early', async () => {
    const early = new VirtualClock()
    const dropped: number[] = []
    const writers = new WriterPool(
      { ...limits, maxConcurrentWrites: 1 },
      {
        now: early.now,
        schedule: (delayMs, run) => early.schedule(Math.max(0.5, delayMs - 2), run),
        dropped: () => dropped.push(early.nowMs),
        write: () => {},
      },
    )
    writers.send('a', one)
    writers.send('b', one)
    await early.advance(1000)
    expect(dropped).toHaveLength(1)
    expect(dropped[0]).toBeGreaterThanOrEqual(250)
  })

  it('drops queued packets when closed', () => {
    const writers = pool({ maxConcurrentWrites: 1 })
    writers.send('dead-1', one)
    writers.send('a', one)
    writers.close()
    expect(log).toEqual(['0 dial dead-1', '0 closed a'])
    expect(clock.pending).toBe(1)
  })

  it.each([
    ['are written', 'alive', 250, false],
    ['fail', 'dead-1', 60_000, false],
    ['expire', 'dead-1', 250, false],
    ['are dropped by close', 'dead-1', 250, true],
  ])('has its full capacity again after queued packets %s', async (_outcome, to, acquireWriterTimeoutMs, closes) => {
    const writers = pool({ maxConcurrentWrites: 1, acquireWriterTimeoutMs })
    // From the second round on, a dead peer also needs the one slot for slow peers.
    for (let round = 0; round < 3; round++) {
      log.length = 0
      for (const sizeBytes of [1, 600, 400]) writers.send(to, new Uint8Array(sizeBytes))
      writers.send('surplus', one)
      expect(log).toEqual([`${clock.nowMs} dial ${to}`, `${clock.nowMs} queue-full surplus`])
      if (closes) writers.close()
      await clock.advance(6000)
      expect([await Promise.race([writers.idle(), 'busy']), clock.pending]).toEqual([undefined, 0])
    }
  })

  it('forgets the oldest of more than 1024 slow peers', async () => {
    const writers = pool({ slowPeerMs: Number.POSITIVE_INFINITY })
    dead = new Set(Array.from({ length: 1025 }, (_, index) => `dead-${index}`))
    for (const to of dead) {
      writers.send(to, one)
      await clock.advance(2000)
    }
    log.length = 0
    for (const to of ['dead-2', 'dead-1', 'dead-0']) writers.send(to, one)
    expect(log).toEqual([`${clock.nowMs} dial dead-2`, `${clock.nowMs} dial dead-0`])
  })

  it('gives a free writer to a queued packet even if an earlier one must still wait', async () => {
    const writers = pool({ maxConcurrentWrites: 2 })
    for (const to of ['dead-1', 'a', 'dead-1', 'b']) writers.send(to, one)
    await clock.advance(5)
    expect(log.at(-1)).toBe('5 dial b')
  })

  it('with a separate limit for dials, still limits the connected writers', async () => {
    const writers = pool({ maxConcurrentWrites: 1, maxConcurrentDials: 5 })
    for (const to of ['a', 'a']) writers.send(to, one)
    await clock.advance(5)
    expect(log).toEqual(['0 dial a', '5 done a', '5 dial a'])
  })
})
