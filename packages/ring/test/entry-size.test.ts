// A member refuses to write a ring entry that its peers would refuse to decode.
import { KvStore } from '@hearsay/kv'
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { MAX_INSTANCE_TEXT_BYTES } from '../src/instances/entry-size.ts'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'

const long = 'x'.repeat(600_000)

describe('an entry of 600 kB', () => {
  it.each(['id', 'address', 'zone'])('is refused when the ring is created with such an %s', (field) => {
    const instance = { id: 'a', address: '127.0.0.1:1', [field]: long }
    const create = () => new Ring({ key: 'ring', store: new KvStore(), instance })
    expect(create).toThrow(`instance.${field}`)
    expect(create).toThrow(/^.{1,400}MAX_INSTANCE_TEXT_BYTES.{1,400}$/s)
  })

  it('is refused in an edit, which changes nothing', async () => {
    const store = new KvStore({ types: [ringDesc] })
    const ring = RingDesc.of([['a', new InstanceDesc({ id: long, timestamp: 1000 })]])
    await expect(store.cas('ring', ringDesc, () => ring)).rejects.toThrow('MAX_ENTRY_BYTES')
    expect(store.keys()).toEqual([])
  })

  it('is refused in JSON', () => {
    const entry = { id: long, addr: '', zone: '', tokens: [], state: 0, timestamp: 1000, registered_timestamp: 1000 }
    expect(() => ringDesc.fromJson({ ingesters: { a: entry } })).toThrow('MAX_ENTRY_BYTES')
  })
})

it('peers decode an entry with the longest texts and the most tokens', () => {
  const text = 'x'.repeat(MAX_INSTANCE_TEXT_BYTES)
  const tokens = Uint32Array.from({ length: 65_536 }, (_, at) => 2 ** 31 + at)
  const ring = RingDesc.of([[text, new InstanceDesc({ id: text, addr: text, zone: text, tokens, timestamp: 1000 })]])
  expect(ringDesc.decode(ringDesc.encode(ring)).get(text)?.tokens).toHaveLength(65_536)
})
