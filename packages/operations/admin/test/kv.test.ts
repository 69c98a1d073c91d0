// Tests merging, replacing and rejecting values over HTTP, with a real store.
import { encodeFullState, encodePair } from '@hearsay/kv/internal'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { abandoned, authorized, halves, problemType, setUp } from './fake-node.ts'

const ring = '/api/v1/kv/collectors%2Fring'
const put = (body: unknown, headers: Record<string, string> = {}) => ({ method: 'PUT', body, headers })

describe('PUT /api/v1/kv/{key}', () => {
  it('merges a value and returns its version and ETag', async () => {
    const { call, node } = setUp()
    const shown = { 'i-1': { ...halves().ingesters['i-1'], state: 'ACTIVE' } }
    const response = await call(`${ring}?codec=ringDesc`, put({ ingesters: shown }))
    expect(response.status).toBe(201)
    expect(await response.json()).toEqual({ key: 'collectors/ring', codec: 'ringDesc', version: 1, changed: true })
    expect(response.headers.get('etag')).toBe('"boot-a-1"')
    expect(node.kv.entry('collectors/ring')?.version).toBe(1)
  })

  it('keeps entries that are not in the body', async () => {
    const { call } = setUp()
    const { 'i-1': first, 'i-2': second } = halves().ingesters
    await call(`${ring}?codec=ringDesc`, put({ ingesters: { 'i-1': first } }))
    await call(ring, put({ ingesters: { 'i-2': second } }))
    const value = (await (await call(ring)).json()) as { ingesters: object }
    expect(Object.keys(value.ingesters)).toEqual(['i-1', 'i-2'])
  })

  // RFC 9110, 9.3.4: send an ETag only if the stored value equals the request body, and 201 only if the key was
  // created.
  it('returns an ETag only if the stored value equals the body, so that it cannot be used to remove entries of other writers', async () => {
    const { call } = setUp()
    const { 'i-1': first, 'i-2': second } = halves().ingesters
    const shown = { 'i-2': { ...second, state: 'ACTIVE' } }
    const answers = [
      await call(`${ring}?codec=ringDesc`, put({ ingesters: shown })),
      await call(ring, put({ ingesters: shown })),
      await call(ring, put({ ingesters: { 'i-1': first } })),
      await call(ring, put({ ingesters: shown })),
      await call(ring, put({ ingesters: shown }, { 'if-match': '"boot-a-2"' })),
      await call('/api/v1/kv/c?codec=hearsay.counter', put({ add: 3 })),
    ]
    expect(answers.map(({ status, headers }) => [status, headers.get('etag')])).toEqual([
      [201, '"boot-a-1"'],
      [200, '"boot-a-1"'],
      [200, null],
      [409, null],
      [200, '"boot-a-3"'],
      [201, null],
    ])
  })

  it('changes nothing if the store already contains the value', async () => {
    const { call } = setUp()
    const value = halves()
    await call(`${ring}?codec=ringDesc`, put(value))
    expect(await (await call(ring, put(value))).json()).toMatchObject({ version: 1, changed: false })
  })

  it('with If-Match replaces the value: absent entries become tombstones', async () => {
    const { call, node } = setUp()
    await call(`${ring}?codec=ringDesc`, put(halves()))
    const { 'i-2': second } = halves().ingesters
    const shown = { ...second, state: 'ACTIVE' }
    const response = await call(ring, put({ ingesters: { 'i-2': shown } }, { 'if-match': '"boot-a-1"' }))
    expect([response.status, response.headers.get('etag')]).toEqual([200, '"boot-a-2"'])
    const value = (await (await call(ring)).json()) as { ingesters: object }
    expect(Object.keys(value.ingesters)).toEqual(['i-2'])
    const stored = node.kv.entry('collectors/ring')!
    expect(stored.type.toJson(stored.state)).toMatchObject({ ingesters: { 'i-1': { state: 'LEFT' } } })
  })

  it.each(['"boot-a-1"', '"boot-b-2"', 'W/"boot-a-2"', '"other"'])(
    'with If-Match %s is refused at version 2',
    async (tag) => {
      const { call, node } = setUp()
      const { 'i-1': first, 'i-2': second } = halves().ingesters
      await call(`${ring}?codec=ringDesc`, put({ ingesters: { 'i-1': first } }))
      await call(ring, put({ ingesters: { 'i-2': second } }))
      const response = await call(ring, put({ ingesters: {} }, { 'if-match': tag }))
      expect([response.status, await problemType(response)]).toEqual([412, 'precondition-failed'])
      expect(node.kv.entry('collectors/ring')?.version).toBe(2)
    },
  )

  it('accepts only one of two replacements of the same version', async () => {
    const { call } = setUp()
    await call(`${ring}?codec=ringDesc`, put(halves()))
    const { 'i-1': first, 'i-2': second } = halves().ingesters
    const responses = await Promise.all(
      [first, second].map((instance, index) =>
        call(ring, put({ ingesters: { [`i-${index + 1}`]: instance } }, { 'if-match': '"boot-a-1"' })),
      ),
    )
    expect(responses.map((response) => response.status).sort()).toEqual([200, 412])
  })

  it('requires an existing key with If-Match *, and an absent key with If-None-Match *', async () => {
    const { call } = setUp()
    expect((await call(`${ring}?codec=ringDesc`, put(halves(), { 'if-match': '*' }))).status).toBe(412)
    expect((await call(`${ring}?codec=ringDesc`, put(halves(), { 'if-none-match': '*' }))).status).toBe(201)
    expect((await call(`${ring}?codec=ringDesc`, put(halves(), { 'if-none-match': '*' }))).status).toBe(412)
    expect((await call(ring, put({ ingesters: {} }, { 'if-match': '*' }))).status).toBe(200)
  })

  it.each([
    ['?codec=nobodys', halves(), 400, 'codec-unknown'],
    ['', halves(), 400, 'codec-required'],
    ['?codec=ringDesc', '{"ingesters": ', 400, 'json-malformed'],
    ['?codec=ringDesc', '', 400, 'json-malformed'],
    ['?codec=ringDesc', [], 400, 'value-invalid'],
    ['?codec=ringDesc', ' '.repeat(1024 * 1024 + 1), 413, 'body-too-large'],
  ])('of %s %s is refused', async (query, body, status, type) => {
    const { call, node } = setUp()
    const response = await call(ring + query, put(body))
    expect([response.status, await problemType(response)]).toEqual([status, type])
    expect(node.kv.entry('collectors/ring')).toBeUndefined()
  })

  it.each([
    ['1e999', '$.value', '{"value": 1e999}'],
    [
      '9007199254740993',
      '$.value[1].id',
      '{"value": [{"id": [1, 2, {}], "[": "{,1e999"}, {"a": 1, "id": 9007199254740993}]}',
    ],
    ['-12345678901234567890', '$.value["a b"]', '{"value": {"x": "id", "a b": -12345678901234567890}}'],
    ['1e-999', '$.value', '{"value": 1e-999}'],
  ])('rejects the number %s at %s, because it cannot be stored exactly', async (number, path, body) => {
    const { call, node } = setUp()
    const response = await call('/api/v1/kv/k?codec=hearsay.register', put(body))
    expect([response.status, await response.json()]).toEqual([
      400,
      expect.objectContaining({
        type: 'urn:hearsay:problem:value-invalid',
        path,
        detail: `${path}: the number ${number} cannot be represented exactly; send it as a string`,
      }),
    ])
    expect(node.kv.keys()).toEqual([])
  })

  it('keeps every other number, and all digits in strings', async () => {
    const { call, node } = setUp()
    const value = [
      9007199254740991,
      1e300,
      0.1,
      9007199254740992,
      2 ** 60,
      0,
      -0.5e-7,
      'id "9007199254740993" \\',
      '1e999',
    ]
    await call('/api/v1/kv/k?codec=hearsay.register', put(JSON.stringify({ value })))
    expect(node.kv.get('k')).toMatchObject({ value })
  })

  it('names the path of an error in a value', async () => {
    const { call } = setUp()
    const value = { ingesters: { 'i-1': { ...halves().ingesters['i-1'], tokens: [1, -1] } } }
    const response = await call(`${ring}?codec=ringDesc`, put(value))
    expect(response.status).toBe(400)
    expect(await response.json()).toMatchObject({ path: '$.ingesters["i-1"].tokens[1]' })
  })

  it('stops reading a body without a length once it is too large', async () => {
    const { admin } = setUp({ maxBodyBytes: 100 })
    let pulled = 0
    const body = new ReadableStream({
      pull(controller) {
        pulled++
        controller.enqueue(new Uint8Array(60))
      },
    })
    const request = new Request(`http://127.0.0.1${ring}?codec=ringDesc`, {
      method: 'PUT',
      body,
      headers: authorized,
      duplex: 'half',
    } as RequestInit)
    const response = await admin.fetch(request)
    expect(response.status).toBe(413)
    expect(pulled).toBeLessThan(5)
  })

  it('reports a conflict if the codec differs from the stored one', async () => {
    const { call } = setUp()
    await call(`${ring}?codec=ringDesc`, put(halves()))
    const codec = (await import('@hearsay/kv')).register().codecId
    const response = await call(`${ring}?codec=${codec}`, put({}))
    expect([response.status, await problemType(response)]).toEqual([409, 'codec-mismatch'])
  })
})

describe('GET /api/v1/kv', () => {
  it('returns the JSON form of the codec with an ETag, and states as names', async () => {
    const { call } = setUp()
    const value = halves()
    await call(`${ring}?codec=ringDesc`, put(value))
    const response = await call(ring)
    expect(response.headers.get('etag')).toBe('"boot-a-1"')
    expect(await response.json()).toEqual({
      ingesters: { ...value.ingesters, 'i-2': { ...value.ingesters['i-2'], state: 'ACTIVE' } },
    })
  })

  it.each(['"x", "boot-a-1"', 'W/"boot-a-1"', '*'])(
    'responds with 304 and no body if If-None-Match is %s',
    async (known) => {
      const { call } = setUp()
      await call(`${ring}?codec=ringDesc`, put(halves()))
      const response = await call(ring, { headers: { 'if-none-match': known } })
      expect([response.status, await response.text()]).toEqual([304, ''])
    },
  )

  it('responds with 404 for an unknown key', async () => {
    expect(await problemType(await setUp().call(ring))).toBe('key-unknown')
  })

  it('lists every key with codec, version, size and whether it was deleted', async () => {
    const { call, node } = setUp()
    await call('/api/v1/kv/b?codec=ringDesc', put(abandoned()))
    await call('/api/v1/kv/a?codec=ringDesc', put(halves()))
    await call('/api/v1/kv/b', { method: 'DELETE' })
    const { keys } = (await (await call('/api/v1/kv')).json()) as { keys: object[] }
    const size = (key: string) => node.kv.entry(key)!.sizeBytes
    expect(keys).toMatchObject([
      { key: 'a', codec: 'ringDesc', version: 1, size: size('a'), deleted: false },
      { key: 'b', codec: 'ringDesc', version: 2, size: size('b'), deleted: true },
    ])
  })

  it('lists values of undeclared codecs, and refuses to return them', async () => {
    const { call, node } = setUp()
    const pair = { key: 'theirs', value: Uint8Array.of(1, 2, 3), codecId: 'strange', deleted: false, updateTimeMs: 0 }
    node.kv.delegate().mergeRemoteState?.(encodeFullState([encodePair(pair as never)]), false, {} as never)
    await node.kv.idle()
    const { keys } = (await (await call('/api/v1/kv')).json()) as { keys: object[] }
    expect(keys).toMatchObject([{ key: 'theirs', codec: 'strange', size: 3, readable: false }])
    const response = await call('/api/v1/kv/theirs')
    expect([response.status, await problemType(response)]).toEqual([409, 'value-undeclared'])
  })

  it('returns any stored key, whatever characters it contains', async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: 'grapheme', minLength: 1 }).filter((key) => key !== '.' && key !== '..'),
        async (key) => {
          const { call, node } = setUp()
          const path = `/api/v1/kv/${encodeURIComponent(key)}`
          expect((await call(`${path}?codec=ringDesc`, put(halves()))).status).toBe(201)
          expect(node.kv.keys()).toEqual([key])
          expect((await call(path)).status).toBe(200)
        },
      ),
      { numRuns: runs(60) },
    )
  })

  it.each([
    ['timestamp', Date.now(), 'not in milliseconds'],
    ['timestamp', Date.now() / 1000 + 86_400, 'more than an hour ahead'],
    ['registered_timestamp', Date.now(), 'not in milliseconds'],
    ['read_only_updated_timestamp', Date.now(), 'not in milliseconds'],
  ])('refuses a ring whose %s is %d', async (field, time, why) => {
    const { call, node } = setUp()
    const { 'i-1': first } = halves().ingesters
    const body = { ingesters: { 'i-1': { ...first, [field]: Math.floor(time) } } }
    const response = await call(`${ring}?codec=ringDesc`, put(body))
    expect([response.status, await response.json()]).toEqual([
      400,
      expect.objectContaining({ detail: expect.stringContaining(why), path: `$.ingesters["i-1"].${field}` }),
    ])
    expect(node.kv.keys()).toEqual([])
  })

  it('rejects a non-ring value with a timestamp far in the future', async () => {
    const { call } = setUp()
    const body = { value: 1, timestampMs: Date.now() + 86_400_000, writer: 'w' }
    const response = await call('/api/v1/kv/flag?codec=hearsay.register', put(body))
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('more than an hour ahead')])
  })

  it('refuses a path that is not well encoded', async () => {
    expect(await problemType(await setUp().call('/api/v1/kv/%ff'))).toBe('path-malformed')
  })
})

describe('DELETE /api/v1/kv/{key}', () => {
  it('marks a key as deleted: it is listed, but not found', async () => {
    const { call, node } = setUp()
    await call(`${ring}?codec=ringDesc`, put(abandoned()))
    const response = await call(ring, { method: 'DELETE' })
    expect(await response.json()).toMatchObject({ key: 'collectors/ring', changed: true })
    expect(node.kv.entry('collectors/ring')?.deleted).toBe(true)
    for (const method of ['GET', 'DELETE']) expect(await problemType(await call(ring, { method }))).toBe('key-deleted')
    // Writing to a deleted ring must fail, because the store would later purge the new value together with the key.
    const again = await call(`${ring}?codec=ringDesc`, put(halves()))
    expect([again.status, await problemType(again)]).toEqual([409, 'key-buried'])
  })

  it('allows a key with a built-in value type to be rewritten immediately', async () => {
    const { call, node } = setUp()
    const flag = '/api/v1/kv/flag'
    await call(`${flag}?codec=hearsay.register`, put({ value: 1 }))
    for (const headers of [{}, { 'if-none-match': '*' }] as Record<string, string>[]) {
      expect((await call(flag, { method: 'DELETE' })).status).toBe(200)
      expect(await problemType(await call(flag))).toBe('key-deleted')
      expect((await call(flag, put({ value: 2 }, headers))).status).toBe(201)
      expect(await (await call(flag)).json()).toMatchObject({ value: 2 })
    }
    await call(flag, { method: 'DELETE' })
    expect((await call(flag, put({ value: 3 }, { 'if-match': '"boot-a-6"' }))).status).toBe(412)
    const other = await call(`${flag}?codec=hearsay.counter`, put({ add: 3 }))
    expect([other.status, node.kv.entry('flag')?.codecId]).toEqual([201, 'hearsay.counter'])
  })

  it('is rejected if If-Match names an older version', async () => {
    const { call } = setUp()
    await call(`${ring}?codec=ringDesc`, put(abandoned()))
    expect((await call(ring, { method: 'DELETE', headers: { 'if-match': '"boot-a-9"' } })).status).toBe(412)
    expect((await call(ring, { method: 'DELETE', headers: { 'if-match': '"boot-a-1"' } })).status).toBe(200)
  })

  it('responds with 404 for an unknown key', async () => {
    expect(await problemType(await setUp().call(ring, { method: 'DELETE' }))).toBe('key-unknown')
  })
})
