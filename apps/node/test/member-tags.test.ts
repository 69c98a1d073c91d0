// Goal: a member's tags are available from its first membership event, and do not interfere with other uses of
// metadata. Method: nodes on a memory network. The expected metadata is written by hand from dskit's zone layout and
// the MessagePack specification.
import { decodeZoneMeta } from '@hearsay/membership/src/dissemination/zone-routing.ts'
import { expect, it } from 'vitest'
import { memoryNetwork, type NodeOptions, type TaggedMemberEvent } from '../src/index.ts'
import { failure, soon, start } from './nodes.ts'

const tags = { role: 'api', httpPort: 8080, queues: ['mail'], build: { at: new Date(0) } }
const MARKER = [0xc1, 0x68, 0x73, 0x74]

/** Starts `b` with the options, and returns it as `a` sees it. */
async function seen(options: NodeOptions, ofBoth: NodeOptions = {}) {
  const transport = memoryNetwork()
  const b = await start({ name: 'b', transport, ...ofBoth, ...options })
  const a = await start({ name: 'a', transport, ...ofBoth, join: [b.address] })
  return a.member('b')!
}

it("a member's tags are available in its first event, in member() and in members()", async () => {
  const transport = memoryNetwork()
  const a = await start({ name: 'a', transport })
  const heard: TaggedMemberEvent[] = []
  a.on('member', (event) => void (event.member.name === 'b' && heard.push(event)))
  const events = a.events()
  expect(a.member('b')).toBeUndefined()
  const b = await start({ name: 'b', transport, tags, join: [a.address] })
  for await (const { type, member } of events) {
    if (member.isSelf) continue
    expect([type, member.tags]).toEqual(['join', tags])
    break
  }
  await soon(() => expect(heard[0]).toMatchObject({ type: 'join', member: { tags } }))
  expect([a.member('b')?.tags, b.member('b')?.tags]).toEqual([tags, tags])
  expect(Object.fromEntries(a.members().map(({ name, tags }) => [name, tags]))).toEqual({ a: {}, b: tags })
  await b.leave()
  await soon(() => expect(a.member('b')).toMatchObject({ status: 'left', tags }))
})

it('tags follow the zone in the metadata, and are not mistaken for a zone when none is set', async () => {
  const encoded = [...MARKER, 0x81, 0xa1, 0x6e, 7]
  const zoned = await seen({ tags: { n: 7 }, zoneAwareRouting: { zone: 'z', role: 'bridge' } })
  expect([[...zoned.meta], zoned.tags]).toEqual([[1, 2, 1, 0x7a, ...encoded], { n: 7 }])
  const { meta } = await seen({ tags: { n: 7 } })
  expect([[...meta], decodeZoneMeta(meta).zone]).toEqual([encoded, ''])
})

it("member.tags contains Serf's tags under the serf profile", async () => {
  const member = await seen({ tags: { role: 'web' } }, { profile: 'serf' })
  expect([member.meta[0], member.tags]).toEqual([0xff, { role: 'web' }])
})

it.each([
  ['text', [...Buffer.from('{"role":"api"}')]],
  ['a MessagePack map', [0x81, 0xa1, 0x6e, 7]],
  ["Serf's tags", [0xff, 0x81, 0xa1, 0x6e, 0xa1, 0x6e]],
  ['a truncated zone', [1, 1, 200, 0x7a]],
  ['truncated tags', [...MARKER, 0x81, 0xa1]],
  ['a list after the marker', [...MARKER, 0x91, 7]],
  ['nil after the marker', [...MARKER, 0xc0]],
])('metadata that contains %s yields no tags, and is left unchanged', async (_, bytes) => {
  const member = await seen({ meta: Uint8Array.from(bytes) })
  expect([[...member.meta], member.tags]).toStrictEqual([bytes, {}])
})

it('tags that encode to exactly 512 bytes are accepted', async () => {
  // The encoding adds 10 bytes: 4 for the tags prefix, 1 for the map header, 2 for the key and 3 for the string header.
  expect((await seen({ tags: { n: 'x'.repeat(502) } })).meta).toHaveLength(512)
})

it.each<[NodeOptions, RegExp]>([
  [{ tags: { n: 'x'.repeat(503) } }, /513 bytes.*512/],
  [{ tags: { n: 'x'.repeat(502) }, zoneAwareRouting: { zone: 'z' } }, /516 bytes.*zone/],
  [{ tags, meta: new Uint8Array(1) }, /meta/],
  [{ tags: { ids: new Set() } }, /tags\.ids/],
  [{ tags: new Map([['role', 'api']]) }, /plain object/],
  [{ tags: ['api'] }, /plain object/],
  [{ tags: null as never }, /plain object/],
  [{ tags: { port: 1 }, profile: 'serf' }, /string/],
])('createNode rejects invalid tags (case %#)', async (options, message) => {
  expect(await failure({ transport: memoryNetwork(), ...options })).toMatchObject({
    code: 'CONFIG_INVALID',
    problems: [{ path: 'tags', message: expect.stringMatching(message) }],
  })
})

it('updateMeta is rejected on a node with tags, because it would erase them', async () => {
  const node = await start({ name: 'a', transport: memoryNetwork(), tags })
  await expect(node.updateMeta(new Uint8Array(1))).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  expect(node.member('a')?.tags).toEqual(tags)
})
