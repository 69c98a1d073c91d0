// Tests the driver's guarantees on ordering, timing and fairness. The host's clock, event loop and socket buffer are plain variables, so
// that a packet can have arrived but be unread. The machine is scripted, except in the failure detection tests.
import { defaultVersions } from '@hearsay/wire'
import { describe, expect, it, vi } from 'vitest'
import { MembershipDriver, PACKETS_PER_TURN, WAITING_PACKETS_LIMIT } from '../src/io/driver.ts'
import { nodeSystem } from '../src/io/system.ts'
import type { DeadlineReason } from '../src/protocol/deadlines.ts'
import type { MemberEvent } from '../src/protocol/members.ts'
import { aliveOf, makeMachine, probing } from './harness.ts'
import { Host, health, packet, ScriptedEffects, scripted } from './host.ts'

describe('order', () => {
  it('finishes every effect of an input before it takes the next, and never enters the machine twice', () => {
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

  it('takes the inputs of several effects in the order in which they came', () => {
    const { machine, effects, driver } = scripted()
    machine.answer = (input) => (input.kind === 'start' ? [health(1), health(2), health(3)] : [])
    effects.perform = (effect) => driver.input({ kind: 'lag', lagMs: (effect as { score: number }).score })
    driver.input({ kind: 'start' })
    expect(machine.heard.slice(1)).toEqual([1, 2, 3].map((lagMs) => ({ kind: 'lag', lagMs })))
  })
})

describe('time', () => {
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

  it('looks again when a timer is early, and fires nothing before it is due', () => {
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

  it('fires each due deadline by itself until none is due', () => {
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

describe('stopping', () => {
  it('cancels the timer', () => {
    const { host, driver } = scripted([[100, 'gossip']])
    driver.input({ kind: 'start' })
    expect(host.armedFor).toEqual([100])
    driver.stop()
    expect(host.armedFor).toEqual([])
  })
})

describe('draining before a verdict', () => {
  it.each<DeadlineReason>(['probe-direct', 'probe-deadline', 'suspicion'])(
    'reads all that has arrived before a deadline of kind %s',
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

  it('waits for two quiet rounds: one brings nothing while a connection is being accepted', () => {
    const { host, machine, driver, arrive } = scripted([[100, 'probe-deadline']])
    driver.input({ kind: 'start' })
    host.nowMs = 100
    arrive(packet())
    host.unread.push(() => {}) // a turn in which nothing is readable yet
    arrive(packet())
    host.rounds()
    expect(machine.kinds()).toEqual(['start', 'packet', 'packet', 'deadline'])
  })

  it('gives up after a quarter of the probe timeout when more keeps arriving', () => {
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

  it('does not delay timers that are no verdicts', () => {
    const { host, machine, driver, arrive } = scripted([[100, 'gossip']])
    driver.input({ kind: 'start' })
    host.nowMs = 100
    arrive(packet())
    host.round()
    expect(machine.kinds()).toEqual(['start', 'deadline', 'packet'])
  })

  it('tells the machine how late it is before it judges', () => {
    const { host, machine, driver } = scripted([[100, 'probe-deadline']])
    driver.input({ kind: 'start' })
    host.nowMs = 400
    host.rounds()
    expect(machine.heard).toEqual([{ kind: 'start' }, { kind: 'lag', lagMs: 300 }, { kind: 'deadline' }])
  })
})

describe('failure detection behind the driver', () => {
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

  it('does not suspect a member whose answer has arrived and is not read yet', () => {
    const { host, machine, suspected, runTo, ackArrives } = prober()
    runTo('probe-deadline')
    ackArrives()
    host.nowMs = machine.nextDeadline()!.at
    host.rounds()
    expect(suspected()).toBe(false)
    expect(machine.healthScore).toBe(0)
  })

  it('suspects a member that did not answer', () => {
    const { host, machine, suspected, runTo } = prober()
    runTo('probe-deadline')
    host.nowMs = machine.nextDeadline()!.at
    host.rounds()
    expect(suspected()).toBe(true)
  })

  it('lowers its own health, and suspects nobody, after a stall of its own', () => {
    const { host, machine, suspected, runTo } = prober()
    runTo('probe-deadline')
    host.nowMs = machine.nextDeadline()!.at + probing.probe.timeoutMs
    host.rounds()
    expect(suspected()).toBe(false)
    expect(machine.healthScore).toBe(1)
  })
})

const lags = (heard: readonly { kind: string; lagMs?: number }[]) => heard.filter(({ kind }) => kind === 'lag')

describe('a fault', () => {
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

describe('stopping', () => {
  it('in the middle of the effects skips the rest', () => {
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

describe('a flood', () => {
  it('of packets lets the rest of the process run after 256 of them, and loses none', () => {
    const { host, machine, driver } = scripted()
    for (let count = 0; count < 1000; count++) driver.input(packet())
    expect(machine.heard).toHaveLength(PACKETS_PER_TURN)
    host.rounds()
    expect(machine.heard).toHaveLength(1000)
  })

  it('beyond the packets that may wait loses the newest, and counts them', () => {
    const overload = vi.fn()
    const { host, machine, driver } = scripted([], 400, { fault() {}, overload })
    for (let count = 0; count < PACKETS_PER_TURN + WAITING_PACKETS_LIMIT + 7; count++) driver.input(packet())
    expect(overload).toHaveBeenCalledTimes(7)
    host.rounds()
    expect(machine.heard).toHaveLength(PACKETS_PER_TURN + WAITING_PACKETS_LIMIT)
  })
})

describe('lateness', () => {
  it('is reported once for one stall that delays a verdict', () => {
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

  it('is reported for every timer, not only for verdicts', () => {
    const { host, machine, driver } = scripted([[100, 'gossip']])
    driver.input({ kind: 'start' })
    host.nowMs = 500
    host.rounds()
    expect(machine.kinds()).toEqual(['start', 'lag', 'deadline'])
  })

  it('is reported when draining was cut short, since something that arrived is unread', () => {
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
  ])('is reported before a verdict when draining was cut short: %s', (hasBacklog, expected) => {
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

describe('the timers of this process', () => {
  it('accept delays that are too long for Node, and do not go off at once', async () => {
    const fired = vi.fn()
    const disarm = nodeSystem().arm(2 ** 31 + 5, fired)
    await new Promise((resolve) => setTimeout(resolve, 10))
    disarm()
    expect(fired).not.toHaveBeenCalled()
  })
})
