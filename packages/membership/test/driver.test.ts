// Tests the driver's guarantees on ordering, timing and fairness. The host's clock, event loop and socket buffer are
// plain variables, so that a packet can have arrived but be unread. The machine is scripted, except in the failure
// detection tests.
import { defaultVersions } from '@hearsay/wire/internal'
import { describe, expect, it, vi } from 'vitest'
import { MembershipDriver, PACKETS_PER_TURN } from '../src/io/driver.ts'
import { nodeSystem } from '../src/options/system.ts'
import type { DeadlineReason } from '../src/table/deadlines.ts'
import type { MemberEvent } from '../src/types/members.ts'
import { WAITING_PACKETS_LIMIT } from '../src/types/tuning.ts'
import { aliveOf, makeMachine, probing } from './harness.ts'
import { Host, health, packet, ScriptedEffects, scripted } from './host.ts'

describe('driver ordering', () => {
  it('performs all effects of an input before handling the next, and never re-enters the machine', () => {
    const { machine, effects, driver } = scripted()
    const log: string[] = []
    let inside = false
    machine.answer = (input) => {
      expect(inside).toBe(false)
      inside = true
      log.push(input.kind)
      inside = false
      return input.kind === 'start' ? [health(1), health(2)] : []
    }
    effects.perform = (effect) => {
      log.push(`effect ${(effect as { score: number }).score}`)
      // A listener submits an input while an effect is being performed.
      if ((effect as { score: number }).score === 1) driver.input({ kind: 'stop' })
      log.push('done')
    }
    driver.input({ kind: 'start' })
    expect(log).toEqual(['start', 'effect 1', 'done', 'effect 2', 'done', 'stop'])
  })

  it('handles inputs submitted by several effects in submission order', () => {
    const { machine, effects, driver } = scripted()
    machine.answer = (input) => (input.kind === 'start' ? [health(1), health(2), health(3)] : [])
    effects.perform = (effect) => driver.input({ kind: 'lag', lagMs: (effect as { score: number }).score })
    driver.input({ kind: 'start' })
    expect(machine.heard.slice(1)).toEqual([1, 2, 3].map((lagMs) => ({ kind: 'lag', lagMs })))
  })
})

describe('driver timers', () => {
  it('arms one timer, for the next deadline, and moves it when the deadline moves', () => {
    const { host, machine, driver } = scripted([[500, 'gossip']])
    driver.input({ kind: 'start' })
    expect(host.armedFor).toEqual([500])
    machine.deadlines = [{ at: 200, reason: 'gossip' }]
    driver.input(packet())
    expect(host.armedFor).toEqual([200])
    machine.deadlines = []
    driver.input(packet())
    host.nowMs = 1000
    host.rounds()
    expect(machine.kinds()).not.toContain('deadline')
  })

  it('re-arms a timer that fires early, and fires no deadline before it is due', () => {
    const { host, machine, driver } = scripted([[500, 'gossip']])
    driver.input({ kind: 'start' })
    host.nowMs = 498.5
    host.round(2)
    expect(machine.kinds()).toEqual(['start'])
    expect(host.armedFor).toEqual([500])
    host.nowMs = 500
    host.round()
    expect(machine.kinds()).toEqual(['start', 'deadline'])
  })

  it('fires due deadlines one at a time until none is due', () => {
    const { host, machine, driver } = scripted([
      [100, 'gossip'],
      [100, 'probe-tick'],
      [150, 'push-pull'],
      [900, 'reap'],
    ])
    driver.input({ kind: 'start' })
    host.nowMs = 200
    host.rounds()
    expect(machine.kinds().filter((kind) => kind === 'deadline')).toHaveLength(3)
    expect(host.armedFor).toEqual([900])
  })

  it('does nothing after it was stopped, and leaves no timer behind', () => {
    const { host, machine, driver, arrive } = scripted([[100, 'suspicion']])
    driver.input({ kind: 'start' })
    host.nowMs = 100
    // Stop the driver while it is draining.
    host.round()
    driver.stop()
    arrive(packet())
    host.rounds()
    driver.input(packet())
    expect(host.armedFor).toEqual([])
    expect(machine.kinds()).not.toContain('deadline')
    expect(machine.kinds()).not.toContain('packet')
  })
})

describe('stopping the driver', () => {
  it('cancels the timer', () => {
    const { host, driver } = scripted([[100, 'gossip']])
    driver.input({ kind: 'start' })
    expect(host.armedFor).toEqual([100])
    driver.stop()
    expect(host.armedFor).toEqual([])
  })
})

describe('draining input before a suspicion or death', () => {
  it.each<DeadlineReason>(['probe-direct', 'probe-deadline', 'suspicion'])(
    'reads all pending input before a deadline of kind %s',
    (reason) => {
      const { host, machine, driver, arrive } = scripted([[100, reason]])
      driver.input({ kind: 'start' })
      host.nowMs = 101
      for (let i = 0; i < 20; i++) arrive(packet())
      host.rounds()
      expect(machine.kinds().filter((kind) => kind !== 'lag')).toEqual([
        'start',
        ...Array(20).fill('packet'),
        'deadline',
      ])
    },
  )

  it('waits for two idle turns, since accepting a connection takes one turn without data', () => {
    const { host, machine, driver, arrive } = scripted([[100, 'probe-deadline']])
    driver.input({ kind: 'start' })
    host.nowMs = 100
    arrive(packet())
    host.unread.push(() => {}) // a turn in which nothing is readable yet
    arrive(packet())
    host.rounds()
    expect(machine.kinds()).toEqual(['start', 'packet', 'packet', 'deadline'])
  })

  it('stops after a quarter of the probe timeout when input keeps arriving', () => {
    const { host, machine, driver, effects } = scripted([[100, 'suspicion']], 400)
    driver.input({ kind: 'start' })
    host.nowMs = 100
    const flood = (): void => {
      effects.activity++
      host.nowMs += 10
      host.unread.push(flood)
    }
    flood()
    const startedAt = host.nowMs
    for (let i = 0; i < 100 && !machine.kinds().includes('deadline'); i++) host.round()
    expect(machine.kinds()).toContain('deadline')
    // Draining takes 100 ms, plus at most one more turn.
    expect(host.nowMs - startedAt).toBeGreaterThanOrEqual(90)
    expect(host.nowMs - startedAt).toBeLessThanOrEqual(120)
  })

  it('does not delay other kinds of deadline', () => {
    const { host, machine, driver, arrive } = scripted([[100, 'gossip']])
    driver.input({ kind: 'start' })
    host.nowMs = 100
    arrive(packet())
    host.round()
    expect(machine.kinds()).toEqual(['start', 'deadline', 'packet'])
  })

  it('reports the lag to the machine before firing the deadline', () => {
    const { host, machine, driver } = scripted([[100, 'probe-deadline']])
    driver.input({ kind: 'start' })
    host.nowMs = 400
    host.rounds()
    expect(machine.heard).toEqual([{ kind: 'start' }, { kind: 'lag', lagMs: 300 }, { kind: 'deadline' }])
  })
})

describe('failure detection through the driver', () => {
  /** Creates a member that knows only `n2` and probes it. */
  function prober() {
    const host = new Host()
    const machine = makeMachine({ tuning: { ...probing, probe: { ...probing.probe, streamFallback: false } } })
    const effects = new ScriptedEffects()
    const events: MemberEvent[] = []
    const pings: number[] = []
    effects.perform = (effect) => {
      if (effect.kind === 'event') events.push(effect.event)
      if (effect.kind === 'send-packet')
        for (const { message } of effect.parts) if (message.type === 'ping') pings.push(message.seqNo)
    }
    const driver = new MembershipDriver(machine, effects, host, probing.probe.timeoutMs)
    driver.input({ kind: 'start' })
    driver.input(packet(aliveOf(2, 1, { versions: defaultVersions })))
    const suspected = (): boolean => events.some((event) => event.type === 'suspect')
    const runTo = (reason: DeadlineReason): void => {
      for (let i = 0; i < 100 && machine.nextDeadline()!.reason !== reason; i++) {
        host.nowMs = machine.nextDeadline()!.at
        host.rounds()
      }
      expect(machine.nextDeadline()!.reason).toBe(reason)
    }
    const ackArrives = (): void => {
      const seqNo = pings.at(-1)!
      host.unread.push(() => {
        effects.activity++
        driver.input(packet({ type: 'ack', seqNo, payload: null }))
      })
    }
    return { host, machine, suspected, runTo, ackArrives }
  }

  it('does not suspect a member whose ack has arrived but is still unread', () => {
    const { host, machine, suspected, runTo, ackArrives } = prober()
    runTo('probe-deadline')
    ackArrives()
    host.nowMs = machine.nextDeadline()!.at
    host.rounds()
    expect(suspected()).toBe(false)
    expect(machine.healthScore).toBe(0)
  })

  it('suspects a member that did not acknowledge the ping', () => {
    const { host, machine, suspected, runTo } = prober()
    runTo('probe-deadline')
    host.nowMs = machine.nextDeadline()!.at
    host.rounds()
    expect(suspected()).toBe(true)
  })

  it('degrades its own health score and suspects no member after its event loop was blocked', () => {
    const { host, machine, suspected, runTo } = prober()
    runTo('probe-deadline')
    host.nowMs = machine.nextDeadline()!.at + probing.probe.timeoutMs
    host.rounds()
    expect(suspected()).toBe(false)
    expect(machine.healthScore).toBe(1)
  })
})

const lags = (heard: readonly { kind: string; lagMs?: number }[]) => heard.filter(({ kind }) => kind === 'lag')

describe('an exception', () => {
  it('in one effect is reported, and the other effects are carried out', () => {
    const fault = vi.fn()
    const { machine, effects, driver } = scripted([], 400, { fault, overload() {} })
    machine.answer = () => [health(1), health(2)]
    const done: unknown[] = []
    effects.perform = (effect) => {
      if (effect.kind === 'health' && effect.score === 1) throw new Error('broken')
      done.push(effect)
    }
    driver.input({ kind: 'start' })
    expect(done).toEqual([health(2)])
    expect(fault).toHaveBeenCalledExactlyOnceWith(new Error('broken'), { kind: 'start' })
  })

  it('in the machine is reported, and the next input is handled', () => {
    const fault = vi.fn()
    const { machine, driver } = scripted([], 400, { fault, overload() {} })
    machine.answer = (input) => {
      if (input.kind === 'start') throw new Error('broken')
      return []
    }
    driver.input({ kind: 'start' })
    driver.input(packet())
    expect(fault).toHaveBeenCalledOnce()
    expect(machine.kinds()).toEqual(['start', 'packet'])
  })
})

describe('stopping the driver', () => {
  it('during an effect skips the remaining effects', () => {
    const { machine, effects, driver } = scripted()
    machine.answer = () => [health(1), health(2)]
    const done: unknown[] = []
    effects.perform = (effect) => {
      done.push(effect)
      driver.stop()
    }
    driver.input({ kind: 'start' })
    expect(done).toEqual([health(1)])
  })
})

describe('a packet flood', () => {
  it('yields to the event loop after 256 packets, and loses none', () => {
    const { host, machine, driver } = scripted()
    for (let count = 0; count < 1000; count++) driver.input(packet())
    expect(machine.heard).toHaveLength(PACKETS_PER_TURN)
    host.rounds()
    expect(machine.heard).toHaveLength(1000)
  })

  it('drops and counts the newest packets each time the inbound queue is full', () => {
    const overload = vi.fn()
    const { host, machine, driver } = scripted([], 400, { fault() {}, overload })
    for (const round of [1, 2]) {
      for (let count = 0; count < PACKETS_PER_TURN + WAITING_PACKETS_LIMIT + 7; count++) driver.input(packet())
      expect(overload).toHaveBeenCalledTimes(7 * round)
      host.rounds()
      expect(machine.heard.splice(0)).toHaveLength(PACKETS_PER_TURN + WAITING_PACKETS_LIMIT)
    }
  })
})

describe('event loop lag', () => {
  it('is reported once for a stall that delays a failure detection deadline', () => {
    const { host, machine, driver } = scripted([[100, 'suspicion']])
    driver.input({ kind: 'start' })
    host.nowMs = 400
    host.rounds()
    expect(lags(machine.heard)).toEqual([{ kind: 'lag', lagMs: 300 }])
  })

  it('is reported once for one stall when more deadlines follow', () => {
    const { host, machine, driver } = scripted([
      [100, 'gossip'],
      [700, 'gossip'],
    ])
    driver.input({ kind: 'start' })
    host.nowMs = 400
    host.rounds()
    expect(machine.heard).toEqual([{ kind: 'start' }, { kind: 'lag', lagMs: 300 }, { kind: 'deadline' }])
    expect(host.armedFor).toEqual([700])
  })

  it('is reported for every timer, not only for failure detection deadlines', () => {
    const { host, machine, driver } = scripted([[100, 'gossip']])
    driver.input({ kind: 'start' })
    host.nowMs = 500
    host.rounds()
    expect(machine.kinds()).toEqual(['start', 'lag', 'deadline'])
  })

  it('is reported when draining was cut short with input still unread', () => {
    const { host, machine, effects, driver } = scripted([[100, 'probe-deadline']])
    driver.input({ kind: 'start' })
    host.nowMs = 100
    for (let round = 0; round < 40 && !machine.kinds().includes('deadline'); round++) {
      effects.activity++
      host.round()
      host.nowMs += 5
    }
    expect(machine.kinds()).toEqual(['start', 'lag', 'deadline'])
    expect(lags(machine.heard)[0]?.lagMs).toBeGreaterThanOrEqual(400)
  })
})

describe('a backlog in the transport', () => {
  it.each([
    [true, ['start', 'lag', 'backlog', 'deadline']],
    [false, ['start', 'lag', 'deadline']],
  ])('is reported before a failure detection deadline when draining was cut short: %s', (hasBacklog, expected) => {
    const { host, machine, effects, driver } = scripted([[100, 'suspicion']])
    effects.hasBacklog = hasBacklog
    driver.input({ kind: 'start' })
    host.nowMs = 100
    for (let round = 0; round < 40 && !machine.kinds().includes('deadline'); round++) {
      effects.activity++
      host.round()
      host.nowMs += 5
    }
    expect(machine.kinds()).toEqual(expected)
  })
})

describe('the system timers', () => {
  it('accept delays above the Node.js maximum without firing immediately', async () => {
    const fired = vi.fn()
    const disarm = nodeSystem().arm(2 ** 31 + 5, fired)
    await new Promise((resolve) => setTimeout(resolve, 10))
    disarm()
    expect(fired).not.toHaveBeenCalled()
  })
})
