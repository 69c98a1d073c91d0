// Tests that no part of a request is dropped silently: edits of a value that was read, parameters and fields.
import { propagationDelayTracker, replicaDesc } from '@hearsay/ring/internal'
import { describe, expect, it } from 'vitest'
import { halves, nowSeconds, register, setUp } from './fake-node.ts'

// biome-ignore lint/suspicious/noExplicitAny: the tests edit JSON of several codecs
type Json = any

const url = '/api/v1/kv/k'
const partition = { tokens: [5], state: 'PartitionInactive', stateTimestamp: nowSeconds(), stateChangeLocked: true }
const initial: Readonly<Record<string, Json>> = {
  'hearsay.register': { value: 50, ttlMs: 600_000 },
  'hearsay.lastWriterMap': { entries: { a: { value: true }, b: { value: 50 } } },
  'hearsay.orSet': { elements: { a: {}, b: { ttlMs: 600_000 } } },
  'hearsay.counter': { add: 50, ttlMs: 600_000 },
  ringDesc: {
    ingesters: {
      ...halves().ingesters,
      full: { timestamp: 1, id: 'full', read_only: true, read_only_updated_timestamp: 1, versions: { 1: 2 } },
    },
  },
  replicaDesc: { replica: 'a', received_at: 5 },
  propagationDelayTracker: { beacons: { 1: { published_at: Date.now(), published_by: 'a' } } },
  partitionRingDesc: {
    partitions: { 1: partition },
    owners: { o: { ownedPartition: 2, state: 'OwnerActive', updatedTimestamp: nowSeconds() } },
  },
}

async function stored(codec: string) {
  const { call, node } = setUp()
  for (const type of [replicaDesc, propagationDelayTracker]) node.kv.declare(type)
  const read = async (): Promise<Json> => (await call(url)).json()
  const put = async (body: Json, isReplacement = false): Promise<Json> => {
    const headers = isReplacement ? { 'if-match': (await call(url)).headers.get('etag')! } : {}
    const response = await call(`${url}?codec=${codec}`, { method: 'PUT', body, headers })
    return { ...((await response.json()) as object), status: response.status }
  }
  expect((await put(initial[codec])).status).toBe(201)
  return { call, node, read, put }
}

const at = (json: Json, path: string): Json => path.split('.').reduce((part, name) => part?.[name], json)

function edited(json: Json, path: string, value: unknown): Json {
  const copy = structuredClone(json)
  const names = path.split('.')
  const last = names.pop()!
  names.reduce((part, name) => part[name], copy)[last] = value
  return copy
}

const edits: readonly (readonly [codec: string, path: string, value: unknown])[] = [
  ['hearsay.register', 'value', 10],
  ['hearsay.register', 'value', 90],
  ['hearsay.register', 'expiresAtMs', Date.now() + 300_000],
  ['hearsay.register', 'expiresAtMs', undefined],
  ['hearsay.lastWriterMap', 'entries.a.value', false],
  ['hearsay.lastWriterMap', 'entries.b.value', 10],
  ['ringDesc', 'ingesters.i-2.zone', 'a'],
  ['ringDesc', 'ingesters.i-2.tokens', [1]],
  ['ringDesc', 'ingesters.i-2.state', 'LEAVING'],
  ['partitionRingDesc', 'partitions.1.state', 'PartitionActive'],
  ['partitionRingDesc', 'partitions.1.stateChangeLocked', undefined],
  ['partitionRingDesc', 'owners.o.ownedPartition', 1],
]

describe.each([false, true])('a value that is read and written back, with If-Match: %s', (isReplacement) => {
  it.each(Object.keys(initial))('is no write for an unchanged %s', async (codec) => {
    const { read, put } = await stored(codec)
    expect(await put(await read(), isReplacement)).toEqual({ status: 200, key: 'k', codec, version: 1, changed: false })
  })

  it('keeps the dates and bytes of an edited value', async () => {
    const { node, read, put } = await stored('hearsay.register')
    const value = { at: new Date(5), bytes: Uint8Array.of(1), limit: 50 }
    await node.kv.update('k', register, (state) => state.set(value))
    await put(edited(await read(), 'value.limit', 10), isReplacement)
    expect(node.kv.get('k', register)?.value).toEqual({ ...value, limit: 10 })
  })

  it.each(edits)('stores the edit of a %s at %s', async (codec, path, value) => {
    const { read, put } = await stored(codec)
    const answer = await put(edited(await read(), path, value), isReplacement)
    expect(answer).toEqual({ status: 200, key: 'k', codec, version: 2, changed: true })
    expect(at(await read(), path)).toEqual(value)
  })

  it.each(edits)('stores or refuses an older copy of a %s that differs at %s', async (codec, path, value) => {
    const { read, put } = await stored(codec)
    const older = await read()
    await put(edited(older, path, value))
    const { status, detail } = await put(older, isReplacement)
    expect([status, at(await read(), path), detail]).toEqual(
      isReplacement ? [200, at(older, path), undefined] : [409, value, expect.stringContaining('If-Match')],
    )
  })

  it.each([
    ['hearsay.lastWriterMap', 'entries', 'a', { value: 1 }],
    ['hearsay.orSet', 'elements', 'a', {}],
    ['ringDesc', 'ingesters', 'i-1', { timestamp: nowSeconds() }],
  ])('adds one entry to a %s and removes another, or does neither', async (codec, field, name, entry) => {
    const { read, put } = await stored(codec)
    const older = await read()
    const body = edited(edited(older, `${field}.new`, entry), `${field}.${name}`, undefined)
    const { detail } = await put(body, isReplacement)
    const entries = (await read())[field]
    expect(['new' in entries, name in entries, detail]).toEqual(
      isReplacement ? [true, false, undefined] : [false, true, expect.stringContaining(`["${name}"]: missing`)],
    )
    expect((await put(older, true)).status).toBe(200)
    expect(Object.keys((await read())[field]).sort()).toEqual(Object.keys(older[field]))
  })

  it.each([10, 90, 0])("refuses a counter's value that was edited to %i", async (value) => {
    const { read, put } = await stored('hearsay.counter')
    for (const body of [{ ...(await read()), value }, { value }])
      expect(await put(body, isReplacement)).toMatchObject({ status: 400, detail: expect.stringContaining('"add"') })
    await put({ add: value }, true)
    expect((await read()).value).toBe(value)
  })

  it('stores or refuses an older counter', async () => {
    const { read, put } = await stored('hearsay.counter')
    const older = await read()
    await put({ add: 1 })
    const { status } = await put(older, isReplacement)
    expect([status, (await read()).value]).toEqual(isReplacement ? [200, 50] : [409, 51])
  })

  it('stores or refuses a set element with an earlier deadline', async () => {
    const { read, put } = await stored('hearsay.orSet')
    const copy = await read()
    const [addition] = Object.values<Json>(copy.elements.b.additions)
    addition.expiresAtMs -= 1000
    const { status } = await put(copy, isReplacement)
    const deadlines = Object.values<Json>((await read()).elements.b.additions).map((each) => each.expiresAtMs)
    expect([status, deadlines]).toEqual(
      isReplacement ? [200, [addition.expiresAtMs]] : [409, [addition.expiresAtMs + 1000]],
    )
  })

  it('gives a permanent set element the ttlMs that is sent', async () => {
    const { read, put } = await stored('hearsay.orSet')
    await put({ elements: { a: { ttlMs: 600_000 } } }, isReplacement)
    const { elements } = await read()
    expect(Object.values(elements.a.additions)).toEqual([
      { addedAtMs: expect.any(Number), expiresAtMs: expect.any(Number) },
    ])
    expect('b' in elements).toBe(!isReplacement)
  })

  it('refuses an edit that the type cannot store', async () => {
    const ring = await stored('partitionRingDesc')
    expect((await ring.put(edited(await ring.read(), 'partitions.1.tokens', [1]), isReplacement)).status).toBe(409)
    const election = await stored('replicaDesc')
    expect((await election.put({ ...(await election.read()), received_at: 4 }, isReplacement)).status).toBe(409)
  })

  it('refuses a copy whose deadline has passed', async () => {
    const { read, put } = await stored('hearsay.register')
    const answer = await put(edited(await read(), 'expiresAtMs', 5), isReplacement)
    expect([answer.status, (await read()).value]).toEqual([409, 50])
  })
})

describe('a write with input that would be ignored', () => {
  const [map, ring, parts] = ['hearsay.lastWriterMap', 'ringDesc', 'partitionRingDesc']
  const forget = { instance: 'i-1', force: true }
  it.each<[string, string, Json, string]>([
    [map, `DELETE ${url}?name=a`, undefined, '"deleted": true'],
    [map, `DELETE ${url}`, { name: 'a' }, '"deleted": true'],
    [map, `PUT ${url}?ttlMs=5`, { entries: { c: { value: 1 } } }, '"ttlMs": 5000'],
    [map, `PUT ${url}?codec=${map}&codec=x`, { entries: { c: { value: 1 } } }, 'send it once'],
    [map, `PUT ${url}`, { entries: { c: { value: 1, ttl: 5 } } }, 'did you mean ttlMs?'],
    [map, `PUT ${url}`, { entries: { c: { value: 1 } }, ttlMs: 5 }, '$.ttlMs: no such field'],
    [map, 'PUT /api/v1/kv/new', { beta: true }, '?codec=hearsay.register'],
    ['hearsay.register', `PUT ${url}`, { value: 1, ttl: 5 }, 'did you mean ttlMs?'],
    ['hearsay.register', `PUT ${url}`, { beta: true }, '{"value": VALUE}'],
    ['hearsay.register', `PUT ${url}`, { deleted: true, ttlMs: 5 }, 'cannot be combined'],
    ['hearsay.register', `PUT ${url}`, '{"value":[{"a":1},{"a":1,"\\u0061":2}]}', '$.value[1].a: the field'],
    ['hearsay.register', `PUT ${url}`, '{"value":"\\ud800"}', 'lone surrogate'],
    ['hearsay.register', `PUT ${url}`, '{"value":9007199254740993.0}', 'exactly'],
    ['hearsay.register', `PUT ${url}`, '{"value":0.12345678901234567890123}', 'exactly'],
    [ring, 'POST /api/v1/rings/k/forget', '{"instance":"i-2","instance":"i-1","force":true}', 'twice'],
    ['hearsay.register', `PUT ${url}`, [], 'must be an object'],
    ['hearsay.counter', `PUT ${url}`, { add: 1, window: 5 }, 'did you mean windowMs?'],
    ['hearsay.orSet', `PUT ${url}`, { elements: { a: { deleted: true } } }, 'no such field'],
    ['hearsay.orSet', `PUT ${url}`, { elements: { c: { ttlMs: 5, additions: { w: { addedAtMs: 1 } } } } }, 'ttlMs'],
    [ring, `PUT ${url}`, { ingesters: { c: { timestamp: 1, readOnly: true } } }, 'did you mean read_only?'],
    [parts, `PUT ${url}`, { partition: {} }, 'did you mean partitions?'],
    [ring, 'POST /api/v1/rings/k/forget?dryRun=true', forget, 'has no parameters'],
    [ring, 'POST /api/v1/rings/k/forget', { instance: 'i-1', forse: true }, 'did you mean force?'],
    [ring, 'POST /api/v1/keys?primary=true', { add: Buffer.alloc(16).toString('base64') }, 'has no parameters'],
    [ring, 'POST /rings/k?force=false', 'forget=i-1', 'no such parameter'],
    [ring, 'POST /rings/k', 'forget=i-1&forse=false', 'did you mean force?'],
    [ring, 'POST /rings/k', 'forget=i-1&forget=i-2', 'send it once'],
    [ring, 'POST /rings/k', 'forget=i-1&force=yes', 'true or false'],
    [parts, 'POST /rings/k', 'action=state_change_lock&partition_id=1&locked=1', 'true or false'],
    [parts, 'POST /rings/k', 'action=state_change_lock&partition_id=1&lock=true', 'no such parameter'],
    [ring, 'POST /memberlist?deleteMessages=true&key=k', undefined, 'no such parameter'],
  ])('is refused: %s, %s with %j', async (codec, request, body, advice) => {
    const { call, node } = await stored(codec)
    const [method = '', path = ''] = request.split(' ')
    const response = await call(path, { method, body })
    expect(await response.json()).toMatchObject({ status: 400, detail: expect.stringContaining(advice) })
    expect([node.kv.entry('k')?.version, node.keyring.size]).toEqual([1, 0])
  })

  it("does not include what dskit's pages submit", async () => {
    const { call } = await stored(ring)
    const body = 'csrf_token=placeholder&forget=i-1'
    expect((await call('/rings/k?tokens=true', { method: 'POST', body })).status).toBe(302)
  })

  it('does not include the conditions of a DELETE', async () => {
    const { call } = await stored(map)
    expect((await call(`${url}?codec=ringDesc`, { method: 'DELETE' })).status).toBe(409)
    expect((await call(url, { method: 'DELETE', headers: { 'if-none-match': '*' } })).status).toBe(412)
    expect((await call(`${url}?codec=${map}`, { method: 'DELETE' })).status).toBe(200)
  })
})

it.each([
  ['hearsay.register', {}],
  ['hearsay.orSet', { elements: {} }],
  ['hearsay.counter', { value: 0, counts: {} }],
])('a merge of an emptied %s is refused', async (codec, body) => {
  const { put } = await stored(codec)
  expect(await put(body)).toMatchObject({ status: 409, detail: expect.stringContaining('If-Match') })
})

it('errors explain an unencoded slash and an unquoted ETag', async () => {
  const { call } = await stored('ringDesc')
  expect(await (await call('/api/v1/kv/collectors/ring')).text()).toContain('%2F')
  const response = await call(url, { method: 'DELETE', headers: { 'if-match': 'boot-a-1' } })
  expect(await response.text()).toContain('double quotes')
})

it.each([
  ['/api/v1/rings/k/lookup?key=a&rf=1&zoneAware=true', 'did you mean zone-aware?'],
  ['/api/v1/rings/k/lookup?key=a&rf=1&key=b', 'send it once'],
  ['/api/v1/members?prefix=a', 'has no parameters'],
  ['/api/v1/kv/k?name=a', 'has no parameters'],
  ['/api/v1/events?type=join', 'has no parameters'],
])('the read %s is refused', async (path, advice) => {
  const { call } = await stored('ringDesc')
  expect(await (await call(path)).json()).toMatchObject({ status: 400, detail: expect.stringContaining(advice) })
})

it.each(['/metrics?format=prometheus', '/live?probe=1', '/rings/k?tokens=true', '/memberlist?format=json'])(
  '%s accepts the parameters of other clients',
  async (path) => {
    const { call } = await stored('ringDesc')
    expect((await call(path)).status).toBe(200)
  },
)
