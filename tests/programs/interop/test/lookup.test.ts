// Goal: `hearsay lookup` names the ingesters that Loki and Mimir send a stream or series to. Method: Go's standard
// library hashes the labels, and a real dskit ring picks the replicas for that token.

import { createAdmin } from '@hearsay/admin'
import { type LookupJson, serveHttp } from '@hearsay/admin/internal'
import { unassigned, unprintable } from '@hearsay/admin/src/api/generated/go-unicode.ts'
import { lookupKey } from '@hearsay/admin/src/api/lookup-key.ts'
import { createNode } from '@hearsay/node'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CommandResult, hearsay } from '../src/hearsay-command.ts'
import { RingOracle } from '../src/ring-oracle.ts'

const RING = 'collectors/ring'
const cleanUps: (() => unknown)[] = []
let go: DskitPeer
let oracle: RingOracle
let url: string

beforeAll(async () => {
  ;[go, oracle] = await Promise.all([DskitPeer.start('go-1'), RingOracle.start()])
  cleanUps.push(
    () => go.kill(),
    () => oracle.kill(),
  )
  for (let index = 0; index < 9; index++) {
    const tokens = Array.from({ length: 16 }, (_, at) => Math.imul(index * 16 + at + 1, 0x9e3779b1) >>> 0).sort(
      (a, b) => a - b,
    )
    // Dated ahead, so that the entries stay healthy without a lifecycler.
    await go.register(RING, `ingester-${index}`, tokens, {
      addr: `127.0.0.1:${9000 + index}`,
      zone: `zone-${index % 3}`,
      heartbeatAge: -540,
    })
  }
  for (const [index, id] of ['a', 'b', 'c'].entries())
    await go.register('sick', id, [(index + 1) * 1000], {
      addr: `127.0.0.1:${9000 + index}`,
      heartbeatAge: id === 'c' ? 600 : -540,
    })
  await go.watch(RING)
  const node = await createNode({ profile: 'mimir', bindAddress: '127.0.0.1', bindPort: 0, join: [go.address] })
  const admin = createAdmin(node, { apiToken })
  const server = await serveHttp('127.0.0.1', 0, admin)
  cleanUps.push(
    () => admin.close(),
    () => server.close(),
    () => node.close(),
  )
  url = server.url
  await waitFor('it has both rings', () => node.rings().length === 2)
})
afterAll(async () => {
  for (const cleanUp of cleanUps) await cleanUp()
})

const lookup = (...argv: string[]): Promise<CommandResult> =>
  hearsay('lookup', '--http', url, '--token-file', TOKEN_FILE, ...argv)
const lookupJson = async (...argv: string[]): Promise<LookupJson> => JSON.parse((await lookup('--json', ...argv)).out)

const sets: Record<string, string>[] = [
  ...Array.from({ length: 24 }, (_, index) => ({ pod: `web-${index}`, app: 'web', Zone: 'b', __name__: 'up' })),
  { path: 'C:\\logs\\"new"', line: 'a\tb\n' },
  { city: 'Zürich 東京 😀' },
  { hidden: '\u00a0\u200b\x7f\x01\u{e0001}' },
  { query: '{a="b", c}' },
]

it.each(['loki', 'mimir'] as const)(
  'finds the replicas that dskit picks for labels hashed as %s does',
  async (hash) => {
    const answers = await oracle.labelTokens('tenant-é', sets)
    const picked = await go.pick(
      answers.map((answer) => answer[hash]),
      'write-no-extend',
    )
    for (const [index, answer] of answers.entries()) {
      // As Loki prints them, and as a person might write them: unsorted, with an empty label.
      const typed = `{ empty="",${Object.entries(sets[index]!).map(([name, value]) => `${name} = ${JSON.stringify(value)}`)} }`
      for (const labels of [answer.text, typed]) {
        const found = await lookupJson(RING, '--hash', hash, '--tenant', 'tenant-é', '--labels', labels)
        expect([found.keyToken, found.replicas.map(({ addr }) => addr)], labels).toEqual([answer[hash], picked[index]])
      }
    }
  },
)

const isScalar = (code: number): boolean => (code >= 0 && code < 0xd800) || (code > 0xdfff && code <= 0x10ffff)
const isWithin = (ranges: readonly (readonly number[])[], code: number): boolean =>
  ranges.some(([first, last]) => first! <= code && code <= last!)

// Our table is that of Go 1.26 and earlier. The oracle's Go has a later version of Unicode, which only adds characters.
it('escapes every character that Go escapes, and beside those only unassigned ones', async () => {
  const { ranges } = await oracle.unprintable()
  const escaped = (code: number): string => `\\u{${code.toString(16)}}`
  const items = ranges.unprintable!.map((range) => [...new Set(range)].map(escaped).join('-'))
  expect(unprintable.source).toBe(`[${items.join('')}]`)
  expect(ranges.unassigned!.flat().filter((code) => !unassigned.test(String.fromCodePoint(code)))).toEqual([])
})

it('hashes ASCII, and the characters on both sides of each boundary in that table, as Go does', async () => {
  const ranges = Object.values((await oracle.unprintable()).ranges).flat()
  const isNew = (code: number): boolean => unassigned.test(String.fromCodePoint(code)) && !isWithin(ranges, code)
  const blocks = [[...Array(128).keys()], ...ranges.map(([first, last]) => [first - 1, first, last, last + 1])].map(
    (codes) => ({ text: String.fromCodePoint(...codes.filter((code) => isScalar(code) && !isNew(code))) }),
  )
  const ours = blocks.map(({ text }) =>
    lookupKey(new URLSearchParams({ hash: 'loki', tenant: 'fake', labels: `{text=${JSON.stringify(text)}}` })),
  )
  expect(ours.map(({ key }) => key)).toEqual((await oracle.labelTokens('fake', blocks)).map(({ loki }) => loki))
})

it.each([
  ['loki', 'an emoji of Unicode 16', '\u{1fae9}', true],
  ['loki', 'an emoji of Unicode 15 and a zero-width space', '\u{1fae8}\u200b', false],
  ['mimir', 'an emoji of Unicode 16', '\u{1fae9}', false],
] as const)("says whether the server's Go version matters when %s hashes %s", async (hash, _, mood, matters) => {
  const [answer] = await oracle.labelTokens('fake', [{ mood }])
  const { out } = await lookup(RING, `--hash=${hash}`, '--tenant=fake', `--labels={mood="${mood}"}`)
  expect(out).toContain(`${matters ? 'the token is' : 'hash to'} ${answer![hash]}\n`)
  expect(/^assumed: .*Unicode/m.test(out)).toBe(matters)
})

it('reads a metric name before the braces', async () => {
  const [answer] = await oracle.labelTokens('anonymous', [{ __name__: 'up', job: 'web' }])
  const found = await lookupJson(RING, '--hash=mimir', '--tenant=anonymous', '--labels=up{job="web"}')
  expect(found.keyToken).toBe(answer!.mimir)
})

it('uses a numeric token without hashing it', async () => {
  const tokens = [0, 123_456_789, 2 ** 32 - 1]
  const found = await Promise.all(tokens.map((token) => lookupJson(RING, `--token=${token}`)))
  expect(found.map(({ replicas }) => replicas.map(({ addr }) => addr))).toEqual(await go.pick(tokens, 'write'))
})

it.each([500, 1500, 2500])(
  'reports a dead replica and the reason, at any position in ring order (token %i)',
  async (token) => {
    const { replicas, skipped } = await lookupJson('sick', `--token=${token}`)
    expect(replicas).toHaveLength(2)
    expect(skipped).toMatchObject([{ id: 'c', reason: 'its heartbeat is too old' }])
    expect((await lookup('sick', `--token=${token}`)).out).toContain(
      'skipped: c at 127.0.0.1:9002, because its heartbeat is too old\n',
    )
  },
)

it.each([
  [[], 'exactly one of'],
  [['text', '--token=1'], 'exactly one of'],
  [['--token=4294967296'], 'from 0 to 4294967295'],
  [['--labels={a="b"}'], 'must be used together'],
  [['--labels={a=~"b"}', '--hash=loki', '--tenant=t'], 'the only operator'],
  [['--labels={a="b",a="c"}', '--hash=loki', '--tenant=t'], 'must not repeat'],
])('refuses %j', async (argv, message) => {
  expect(await lookup(RING, ...argv)).toMatchObject({ out: '', err: expect.stringContaining(message) })
})
