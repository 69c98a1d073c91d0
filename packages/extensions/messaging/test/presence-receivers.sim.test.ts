// Goal: a receiver enforces the limits, and survives updates that are repeated, late or malformed. Method: handwritten
// updates.
import { describe, expect, it } from 'vitest'
import { Receivers } from '../src/presence/receivers.ts'
import { View } from '../src/presence/view.ts'

const NO_META = new Uint8Array(0)
const entry = (id: number, key = `key-${id}`, meta = NO_META) => [id, 0, 'room', key, meta]

function receiver() {
  const view = new View()
  const warnings: string[] = []
  const later: (() => void)[] = []
  const receivers = new Receivers(
    {
      system: { now: () => 0, arm: () => () => {}, afterIo: (run) => void later.push(run) },
      live: new Set(['a']),
      stopped: new AbortController().signal,
      ask: () => new Promise(() => {}),
      warn: (member) => void warnings.push(member),
    },
    view,
  )
  const send = (sequence: number, after: number, changes: unknown, more = {}) =>
    receivers.receive('a', { run: 'first', sequence, after, changes, ...more })
  const keys = () => {
    while (later.length > 0) later.shift()!()
    return Array.from(view.room('room')?.list().keys() ?? [])
  }
  return { receivers, send, keys, warnings }
}

describe('a receiver of presence updates', () => {
  it('acknowledges a duplicate update, and does not apply out-of-order updates', () => {
    const { send, keys } = receiver()
    expect([send(5, 0, []), send(6, 5, [entry(1)]), send(6, 5, [entry(1)])]).toEqual(['ok', 'ok', 'ok'])
    expect([send(4, 0, [1]), send(9, 8, [1])]).toEqual(['resync', 'resync'])
    expect(keys()).toEqual(['key-1'])
  })

  it('keeps old entries until a snapshot that omits them is complete', () => {
    const { send, keys } = receiver()
    send(1, 0, [entry(1), entry(2)])
    send(2, 0, [])
    send(3, 2, [entry(2)])
    expect(keys()).toEqual(['key-1', 'key-2'])
    send(4, 3, [], { ends: true })
    expect(keys()).toEqual(['key-2'])
  })

  it('does not apply updates from a member that is not alive', () => {
    const { receivers, keys } = receiver()
    expect(receivers.receive('dead', { run: 'first', sequence: 1, after: 0, changes: [entry(1)] })).toBe('later')
    expect(keys()).toEqual([])
  })

  it.each([
    ['changes that are not an array', 'text'],
    ['a negative id', [-1]],
    ['a long name', [[2, 0, 'n'.repeat(256), 'key', NO_META]]],
    ['a long key', [entry(2, 'k'.repeat(256))]],
    ['large meta', [entry(2, 'key', Uint8Array.of(0xc5, 0x10, 0, ...new Uint8Array(4096)))]],
    ['truncated meta', [entry(2), entry(3, 'key', Uint8Array.of(0x92, 1))]],
    ['too many changes', Array.from({ length: 1025 }, (_, id) => id)],
  ])('discards the entries of a member that sends %s, and logs a warning', (_, changes) => {
    const { send, keys, warnings } = receiver()
    send(1, 0, [entry(1)])
    expect([send(2, 1, changes), keys(), warnings]).toEqual(['rejected', [], ['a']])
  })

  it.each([
    ['entries', NO_META, 500],
    ['bytes', Uint8Array.of(0xc5, 0x0f, 0xa0, ...new Uint8Array(4000)), 16],
  ])('holds at most twice the %s that one member may track', (_, meta, thousands) => {
    const { send, keys } = receiver()
    const statuses = Array.from({ length: thousands + 1 }, (_, at) =>
      send(
        at + 1,
        at,
        Array.from({ length: 1000 }, (_, index) => entry(1000 * at + index, 'key', meta)),
      ),
    )
    expect([statuses.indexOf('rejected'), keys()]).toEqual([thousands, []])
  })
})
