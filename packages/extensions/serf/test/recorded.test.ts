// Messages recorded from a real agent are decoded correctly, and encoded to the same bytes.
import { decodeText, toHex } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { decodeMessage, encodeMessage, QUERY_FLAGS, type SerfMessage } from '../src/messages.ts'
import { matchesQuery } from '../src/queries.ts'
import { decodeTags, encodeTags } from '../src/tags.ts'
import { lines, recorded } from './recordings.ts'

function read<Type extends SerfMessage['type']>(bytes: Uint8Array, type: Type): Extract<SerfMessage, { type: Type }> {
  const decoded = decodeMessage(bytes)
  if (!decoded.ok) throw new Error(decoded.drop.detail)
  expect(decoded.message.type).toBe(type)
  return decoded.message as Extract<SerfMessage, { type: Type }>
}

it('each recording identifies the Serf agent that produced it', () => {
  expect(lines.every(({ agent }) => /^serf \d+\.\d+\.\d+/.test(agent))).toBe(true)
})

describe('tags', () => {
  it.each(['meta', 'meta/none'])('%s decodes to the tags that the agent was given', (id) => {
    const { told, bytes } = recorded(id)
    expect(decodeTags(bytes)).toEqual(told.tags)
  })

  it('are encoded like those of the agent, but in a deterministic order', () => {
    const { told, bytes } = recorded('meta')
    expect(encodeTags(told.tags)).toHaveLength(bytes.length)
    expect(toHex(encodeTags({}))).toBe(toHex(recorded('meta/none').bytes))
    expect(toHex(encodeTags({ role: 'hearsay' }))).toBe('ff81a4726f6c65a768656172736179')
  })
})

describe('messages recorded from a Serf agent', () => {
  it.each(['event/deploy', 'event/restart', 'event/long'])('decodes the user event %s', (id) => {
    const { told, bytes } = recorded(id)
    const { name, payload, coalesce } = read(bytes, 'event')
    expect({ name, payload: decodeText(payload), coalesce }).toEqual(told)
  })

  it('decodes a join intent', () => {
    const { told, bytes } = recorded('join')
    expect(read(bytes, 'join')).toMatchObject(told)
  })

  it.each(['leave', 'leave/prune'])('decodes the leave intent %s', (id) => {
    const { told, bytes } = recorded(id)
    expect(read(bytes, 'leave')).toMatchObject(told)
  })

  it('decodes the recipients and the source of a query', () => {
    const { told, bytes } = recorded('query/uptime')
    const query = read(bytes, 'query')
    expect(query).toMatchObject({ name: told.name, source: 'serf-1', timeoutNs: 1e9, filters: [] })
    expect(decodeText(query.payload)).toBe(told.payload)
    expect(Boolean(query.flags & QUERY_FLAGS.ack)).toBe(told.ack)
    expect([...query.address]).toEqual([127, 0, 0, 1])
  })

  it('decodes the filters of a query', () => {
    const query = read(recorded('query/filtered').bytes, 'query')
    expect(query.flags & QUERY_FLAGS.ack).toBe(QUERY_FLAGS.ack)
    expect(query.relayFactor).toBe(1)
    expect(matchesQuery(query, { name: 'serf-1', tags: { role: 'web' } })).toBe(true)
    expect(matchesQuery(query, { name: 'serf-1', tags: { role: 'db' } })).toBe(false)
    expect(matchesQuery(query, { name: 'serf-2', tags: { role: 'web' } })).toBe(false)
    expect(matchesQuery(query, { name: 'serf-1', tags: {} })).toBe(false)
  })

  it('decodes the push/pull state', () => {
    const { told, bytes } = recorded('state')
    const state = read(bytes, 'state')
    const names = state.events.flatMap(({ events }) => events.map(({ name }) => name))
    expect(names).toEqual(told.events)
    expect([...state.left].sort()).toEqual([...told.left].sort())
    for (const name of [...told.members, ...told.left]) expect(state.statusTimes.has(name)).toBe(true)
    expect(state.eventTime).toBe(told.events.length + 1)
  })

  const written = lines.filter(({ id }) => !/^(meta|state)/.test(id))
  it.each(written.map(({ id }) => id))('re-encodes %s byte for byte', (id) => {
    const { bytes } = recorded(id)
    const decoded = decodeMessage(bytes)
    if (!decoded.ok || decoded.message.type === 'other' || decoded.message.type === 'relay') throw new Error('not read')
    expect(toHex(encodeMessage(decoded.message))).toBe(toHex(bytes))
  })

  it('encodes the push/pull state like the agent, without the empty slots of its event buffer', () => {
    const { bytes } = recorded('state')
    const state = read(bytes, 'state')
    const events = state.events.filter(({ time }) => time > 0)
    const ours = read(encodeMessage({ ...state, events }), 'state')
    expect(ours).toEqual({ ...state, events })
  })
})
