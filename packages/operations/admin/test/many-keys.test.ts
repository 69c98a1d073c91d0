// Tests that the routes which visit every key spread their work over turns of the event loop, and stay correct.
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { MAX_KEYS_ON_PAGE } from '../src/dskit/memberlist.ts'
import { parseInSteps } from '../src/http/large-json.ts'
import { inSteps, MAX_STEPS_PER_TURN } from '../src/pace.ts'
import { register, setUp } from './fake-node.ts'
import { conversions, fill, keyOf, nextTurn, reads, Work } from './work.ts'

const KEYS = 4 * MAX_STEPS_PER_TURN
const names = Array.from({ length: KEYS }, (_, index) => keyOf(index))

interface Page {
  readonly keys: readonly { readonly key: string }[]
  readonly next?: string
}

async function filled() {
  const { call, node } = setUp()
  await fill(node, KEYS)
  const list = async (query = '') => (await (await call(`/api/v1/kv${query}`)).json()) as Page
  return { call, node, list }
}

/** A counted turn may overlap two of the handler's. */
const expectSpread = ({ total, mostInOneTurn }: Work): void => {
  expect(total).toBeGreaterThanOrEqual(KEYS)
  expect(mostInOneTurn).toBeLessThan(3 * MAX_STEPS_PER_TURN)
}

describe('a store with many keys', () => {
  it('is listed whole and sorted over many turns', async () => {
    const { node, list } = await filled()
    const work = reads(node)
    expect(await list()).toEqual({ keys: names.map((key) => expect.objectContaining({ key })) })
    expectSpread(work)
  })

  it('is listed in pages that read only their own keys', async () => {
    const { node, list } = await filled()
    const work = reads(node)
    const listed: string[] = []
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = await list(`?limit=250&after=${encodeURIComponent(after)}`)
      expect(page.keys).toHaveLength(250)
      listed.push(...page.keys.map(({ key }) => key))
      after = page.next
    }
    expect(listed).toEqual(names)
    expect(work.total).toBeLessThan(KEYS + 10)
    expect((await list('?prefix=key/00012')).keys.map(({ key }) => key)).toEqual(names.slice(120, 130))
    expect(work.total).toBeLessThan(KEYS + 20)
  })

  it('is shown whole in the JSON of /memberlist, and in pages in its HTML', async () => {
    const { call, node } = await filled()
    const work = reads(node)
    const json = Object(await (await call('/memberlist', { headers: { accept: 'application/json' } })).json())
    expect([Object.keys(json.Store), Object.keys(json.StoreSizes)]).toEqual([names, names])
    expectSpread(work)
    const shown: string[] = []
    for (let query: string | undefined = ''; query !== undefined;) {
      const page: string = await (await call(`/memberlist${query}`)).text()
      const keys = Array.from(page.matchAll(/<td>(key\/\d+) /g), ([, key]) => key!)
      expect(keys).toHaveLength(MAX_KEYS_ON_PAGE)
      shown.push(...keys)
      query = /href="(\?after=[^"]*)"/.exec(page)?.[1]
    }
    expect(shown).toEqual(names)
  })

  it('is backed up as of one moment, and restored, over many turns', async () => {
    const { call, node } = await filled()
    const work = conversions(node, register)
    const last = names.at(-1)!
    const before = node.kv.get(last, register)!.value
    const backup = call('/api/v1/backup')
    while (work.total === 0) await nextTurn()
    await node.kv.update(last, register, (value) => value.set('later'))
    const body = await (await backup).text()
    expect(Object.keys(JSON.parse(body).keys)).toEqual(names)
    expectSpread(work)

    const other = setUp()
    const [checks, parsedBytes] = [reads(other.node), new Work()]
    const { parse } = JSON
    const spy = vi.spyOn(JSON, 'parse').mockImplementation((text) => {
      parsedBytes.add(text.length)
      return parse(text)
    })
    const response = await other.call('/api/v1/restore', { method: 'POST', body }).finally(() => spy.mockRestore())
    expect(await response.json()).toEqual({ restored: KEYS, expired: 0 })
    expect(other.node.kv.get(last, register)!.value).toBe(before)
    expect(parsedBytes.mostInOneTurn).toBeLessThan(body.length * 0.75)
    // A write reads its key twice.
    expect(checks.mostInOneTurn).toBeLessThan(KEYS * 1.5)
  })
})

it.each(['0', '-1', 'x', '1.5'])('GET /api/v1/kv refuses limit=%s', async (limit) => {
  expect((await setUp().call(`/api/v1/kv?limit=${limit}`)).status).toBe(400)
})

it('parseInSteps accepts the same damaged documents as JSON.parse, with the same result', async () => {
  const text = '{"format":"keys","keys":{"a":{"b":[1,"},"]} , "c\\"":2,"d":{}},"e":{"keys":{"f":3}}}'
  const edit = fc.tuple(fc.nat(text.length), fc.nat(30), fc.constantFrom('', ',', '{', '}', '[', ']', '"', '\\', ' '))
  await fc.assert(
    fc.property(edit, async ([at, removed, inserted]) => {
      const damaged = text.slice(0, at) + inserted + text.slice(at + (removed < 15 ? removed % 2 : removed - 15))
      const whole = await inSteps(parseInSteps(damaged, 'keys')).then(
        ({ json, members }) => (members.length === 0 ? json : { ...Object(json), keys: Object.fromEntries(members) }),
        ({ kind }) => kind,
      )
      const expected = await Promise.resolve(damaged)
        .then(JSON.parse)
        .catch(() => 'json-malformed')
      // A repeated field is well-formed, but refused.
      if (whole !== 'value-invalid' || expected === 'json-malformed') expect(whole).toEqual(expected)
    }),
    { numRuns: 1000 },
  )
})
