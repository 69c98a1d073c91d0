// The behaviour of one member, whose broadcasts and messages are collected by the test.

import { decodeText, encodeText } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { SerfError } from '../src/errors.ts'
import { decodeMessage, encodeMessage, type SerfMessage } from '../src/messages.ts'
import { Serf, type SerfBroadcast } from '../src/serf.ts'
import type { Tags } from '../src/tags.ts'
import { recorded } from './recordings.ts'

/** Creates a member that records what it queues, sends and receives. `others` lists the other live members. */
function member(
  name: string,
  others: readonly string[] = ['other'],
  tags: Tags | (() => Tags) = () => ({ role: 'web' }),
) {
  const queued: SerfBroadcast[] = []
  const sent: { to: string; message: SerfMessage }[] = []
  const packets: Uint8Array[] = []
  const heard: string[] = []
  const serf = new Serf({
    name,
    tags,
    send: (to, payload) => {
      sent.push({ to, message: read(payload) })
      packets.push(payload)
    },
    relays: (count, source) => others.filter((name) => name !== source).slice(0, count),
    onEvent: (event) => heard.push(`${event.name}:${decodeText(event.payload)}`),
    onQuery: (query) => {
      heard.push(`?${query.name}`)
      query.respond(encodeText('fine'))
    },
  })
  const delegate = serf.delegate()
  delegate.attach({ broadcast: (item) => queued.push(item), memberNames: () => others })
  const said = (): SerfMessage[] => queued.map(({ payload }) => read(payload))
  const state = (): Extract<SerfMessage, { type: 'state' }> => read(delegate.localState()) as never
  return { serf, delegate, queued, said, sent, packets, heard, state }
}

function read(bytes: Uint8Array): SerfMessage {
  const decoded = decodeMessage(bytes)
  if (!decoded.ok) throw new Error(decoded.drop.detail)
  return decoded.message
}

const join = (node: string, time: number): Uint8Array => encodeMessage({ type: 'join', node, time })
const leave = (node: string, time: number): Uint8Array => encodeMessage({ type: 'leave', node, time, prune: false })

describe('joining', () => {
  it('broadcasts one join intent, with a later Lamport time than any earlier intent for the member', () => {
    const us = member('serf-2')
    // The agent's state lists this member's previous process as left.
    us.delegate.mergeRemoteState(recorded('state').bytes, true, { member: 'serf-1' })
    const before = recorded('state').told.left
    expect(before).toContain('serf-2')
    const last = us.said().at(-1)
    expect(last).toMatchObject({ type: 'join', node: 'serf-2' })
    us.queued.length = 0
    us.delegate.mergeRemoteState(recorded('state').bytes, true, { member: 'serf-1' })
    expect(us.said()).toEqual([])
  })

  it('does not make the seed member broadcast a join intent', () => {
    const us = member('us')
    us.delegate.mergeRemoteState(recorded('state').bytes, true, {})
    expect(us.said()).toEqual([])
  })

  it('does not emit events from before the join', () => {
    const us = member('us')
    us.delegate.mergeRemoteState(recorded('state').bytes, true, { member: 'serf-1' })
    expect(us.heard).toEqual([])
    us.delegate.onMessage(
      encodeMessage({ type: 'event', name: 'new', payload: encodeText('x'), time: 4, coalesce: true }),
    )
    expect(us.heard).toEqual(['new:x'])
  })

  it('emits missed events from later push/pull exchanges', () => {
    const us = member('us')
    us.delegate.mergeRemoteState(recorded('state').bytes, false, {})
    expect(us.heard.map((event) => event.split(':')[0])).toEqual(['deploy', 'restart', 'long'])
  })
})

describe('leaving', () => {
  it('broadcasts a leave intent, and resolves when it has been sent', async () => {
    const us = member('us')
    let isDone = false
    const leaving = us.serf.leave().then(() => {
      isDone = true
    })
    expect(us.said()).toMatchObject([{ type: 'leave', node: 'us', prune: false }])
    await Promise.resolve()
    expect(isDone).toBe(false)
    us.queued[0]!.onFinished?.()
    await leaving
  })

  it('broadcasts no intent when there are no other members', async () => {
    const us = member('us', [])
    const leaving = us.serf.leave()
    expect(us.said()).toEqual([])
    await leaving
  })

  it('a leave intent about a running member is refuted by that member, and not rebroadcast', () => {
    const us = member('us')
    us.delegate.onMessage(leave('us', 7))
    expect(us.said()).toEqual([{ type: 'join', node: 'us', time: 8 }])
  })

  it("another member's leave appears in the push/pull state immediately, so that it is not mistaken for a join", () => {
    const here = ['gone']
    const us = member('us', here)
    us.delegate.onMessage(leave('gone', 3))
    expect(us.state()).toMatchObject({ left: ['gone'], time: 4 })
    here.pop()
    expect(us.state()).toMatchObject({ left: ['gone'], time: 4 })
    // Agents add one to get the time of the leave.
    expect(us.state().statusTimes.get('gone')).toBe(2)
  })
})

describe('forwarding', () => {
  it('rebroadcasts each newer intent exactly once', () => {
    const us = member('us')
    for (const bytes of [join('a', 2), join('a', 2), leave('a', 2), leave('a', 3), join('a', 1)])
      us.delegate.onMessage(bytes)
    expect(us.said()).toMatchObject([
      { type: 'join', time: 2 },
      { type: 'leave', time: 3 },
    ])
  })

  it('rebroadcasts each event once, byte for byte', () => {
    const us = member('us')
    const { bytes } = recorded('event/deploy')
    us.delegate.onMessage(bytes)
    us.delegate.onMessage(bytes)
    expect(us.heard).toEqual(['deploy:v1.2.3'])
    expect(us.queued.map(({ payload }) => [...payload])).toEqual([[...bytes]])
  })

  it("does not rebroadcast the member's own event when it is received back", () => {
    const [us, them] = [member('us'), member('them')]
    us.serf.event('deploy', encodeText('v2'))
    them.delegate.onMessage(us.queued[0]!.payload)
    us.delegate.onMessage(them.queued[0]!.payload)
    expect([us.heard, them.heard]).toEqual([[], ['deploy:v2']])
  })

  it('forwards a relay message to its destination', () => {
    const us = member('us')
    // The header of an agent's relay: {DestAddr: {IP, Port, Zone}, DestName}, then the message.
    const header =
      '82a84465737441646472' + '83a24950a47f000001a4506f7274cd1f0aa45a6f6e65a0' + 'a8446573744e616d65a474686579'
    us.delegate.onMessage(Uint8Array.from([9, ...Buffer.from(header, 'hex'), ...join('x', 1)]))
    expect(us.sent).toEqual([{ to: 'they', message: { type: 'join', node: 'x', time: 1 } }])
  })
})

describe('queries', () => {
  it('are acknowledged on request, and the response goes to the sender', () => {
    const us = member('serf-1', [])
    us.delegate.onMessage(recorded('query/uptime').bytes)
    us.delegate.onMessage(recorded('query/filtered').bytes)
    expect(us.heard).toEqual(['?uptime', '?filtered'])
    const text = (to: string, flags: number, payload: string) => ({
      to,
      message: expect.objectContaining({ type: 'response', from: 'serf-1', flags, payload: encodeText(payload) }),
    })
    expect(us.sent).toEqual([text('serf-1', 0, 'fine'), text('serf-1', 1, ''), text('serf-1', 0, 'fine')])
  })

  // The header of a relay is {DestAddr: {IP, Port, Zone}, DestName}, as Go encodes it.
  it('have their responses relayed through as many members as the relay factor specifies', () => {
    const us = member('us', ['serf-1', 'a', 'b'])
    const query = read(recorded('query/uptime').bytes)
    if (query.type !== 'query') throw new Error('not a query')
    const address = Uint8Array.of(127, 0, 0, 1)
    const asked = { ...query, source: 'they', address, port: 7946, filters: [], flags: 1, relayFactor: 2 }
    us.delegate.onMessage(encodeMessage(asked))
    expect(us.sent.map(({ to }) => to)).toEqual(['they', 'serf-1', 'a', 'they', 'serf-1', 'a'])
    const header =
      '82a84465737441646472' + '83a24950a47f000001a4506f7274cd1f0aa45a6f6e65a0' + 'a8446573744e616d65a474686579'
    for (const at of [0, 3])
      for (const copy of [1, 2])
        expect(Buffer.from(us.packets[at + copy]!).toString('hex')).toBe(
          `09${header}${Buffer.from(us.packets[at]!).toString('hex')}`,
        )
  })

  it('reject a response above the size limit with an error code', () => {
    const sent: Uint8Array[] = []
    const sizes = [1, 2000, 900]
    const codes: unknown[] = []
    const serf = new Serf({
      name: 'us',
      send: (_to, payload) => sent.push(payload),
      onQuery: ({ respond }) => {
        for (const payload of [...sizes.map((size) => new Uint8Array(size)), 'text' as never])
          try {
            respond(payload)
          } catch (error) {
            codes.push((error as SerfError).code)
          }
      },
    })
    serf.delegate().attach({ broadcast: () => {}, memberNames: () => [] })
    serf.delegate().onMessage(recorded('query/uptime').bytes)
    expect([sent.length, codes]).toEqual([2, ['RESPONSE_TOO_LARGE', 'EVENT_INVALID']])
  })

  // The message text matches that of a Serf agent, which displays it next to the keys.
  it('that list more keys than fit in a packet return the first keys with a truncation message', () => {
    const sent: Uint8Array[] = []
    const serf = new Serf({
      name: 'us',
      send: (_to, payload) => sent.push(payload),
      onKeys: () => ({ keys: Array.from({ length: 64 }, (_, index) => new Uint8Array(32).fill(index)) }),
    })
    serf.delegate().attach({ broadcast: () => {}, memberNames: () => [] })
    const query = read(recorded('query/uptime').bytes)
    if (query.type !== 'query') throw new Error('not a query')
    // A message of type 7, {Key: nil}.
    const payload = Uint8Array.of(7, 0x81, 0xa3, ...encodeText('Key'), 0xc0)
    serf.delegate().onMessage(encodeMessage({ ...query, name: '_serf_list-keys', payload, filters: [], flags: 0 }))
    expect(decodeText(sent[0]!)).toContain('truncated key list response, showing first 16 of 64 keys')
    expect(sent[0]!.length).toBeLessThan(1024)
  })

  it('whose filters do not match are rebroadcast but not answered', () => {
    const us = member('us')
    us.delegate.onMessage(recorded('query/filtered').bytes)
    expect([us.heard, us.sent, us.queued.length]).toEqual([[], [], 1])
  })
})

describe('events', () => {
  it('are rejected if their payload is text or an option is misspelt', () => {
    const { serf, queued } = member('us')
    expect(() => serf.event('deploy', 'v2' as never)).toThrow('pass Buffer.from(text)')
    expect(() => serf.event('deploy', undefined, { coalese: false } as never)).toThrow('did you mean coalesce?')
    expect(queued).toEqual([])
  })

  it('are rejected if they exceed the size limit or have no name', () => {
    const { serf, queued } = member('us')
    for (const [name, size] of [
      ['', 1],
      ['large', 600],
    ] as const)
      expect(() => serf.event(name, new Uint8Array(size))).toThrow(SerfError)
    expect(queued).toEqual([])
  })
})

describe('intents', () => {
  it('are processed no more slowly once the table is full and evicts entries', () => {
    const us = member('us')
    let count = 0
    /**
     * CPU time to process as many intents as the table holds. Unlike elapsed time, it is not affected by other
     * processes.
     */
    const round = () => {
      const messages = Array.from({ length: 65_536 }, () => join(`serf-${++count}`, 1))
      const before = process.cpuUsage()
      for (const message of messages) us.delegate.onMessage(message)
      us.queued.length = 0
      const { user, system } = process.cpuUsage(before)
      return (user + system) / 1000
    }
    const firstMs = round()
    // Uses the faster of two rounds, because a full garbage collection may occur during one.
    expect(Math.min(round(), round())).toBeLessThan(3 * firstMs)
  })
})

it('matches query filters against tags that are given as an object', () => {
  const members = [member('serf-1', [], { role: 'web' }), member('serf-1', [], { role: 'db' })]
  for (const { delegate } of members) delegate.onMessage(recorded('query/filtered').bytes)
  expect(members.map(({ heard }) => heard)).toEqual([['?filtered'], []])
})
