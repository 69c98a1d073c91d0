// Tests what a member takes from a server's file, and that hearsayd's own files are exempt.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of files are written so
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { parseSources, problemLines } from '../src/config.ts'
import { yamlPath } from '../src/flags/flag.ts'
import { flags } from '../src/flags/flags.ts'
import { avoidsGossip } from '../src/kvstore.ts'
import type { Config } from '../src/resolved-config.ts'
import { readMultiSwitch, watchMultiSwitch } from '../src/runtime-config.ts'
import { settingScopes } from '../src/setting-scopes.ts'

const LOKI = 'schema_config: {}\n'
const MIMIR = 'blocks_storage: {}\n'
const EDITED = `profile: mimir\n${LOKI}`
const RING = 'ingester: {ring: {heartbeat_timeout: 10m}}\n'
const COMMON = 'common: {ring: {kvstore: {store: memberlist}}}\n'
const PAGE = `${LOKI}memberlist: {gossip_nodes: 3, leave_timeout: 20s, message_history_buffer_bytes: 0}\n`

function configOf(fileText: string, ...argv: string[]): Config {
  const environment = { A: 'a', IP: '203.0.113.9', LINES: 'b\nc\n' }
  const request = parseSources(['-config.file=x.yaml', ...argv], 'mimir', { environment, expands: 'infer', fileText })
  if (request.kind === 'run') return request.config
  throw new Error(request.kind === 'invalid' ? problemLines(request.problems) : request.kind)
}

it('classifies every setting that a file can contain', () => {
  const paths = Object.entries(flags).flatMap(([name, flag]) => yamlPath(name, flag) ?? [])
  expect(paths.filter((path) => !(path in settingScopes || path.split('.')[0]! in settingScopes))).toEqual([])
})

describe.each([
  ['memberlist: {advertise_addr: 127.0.0.1, bind_addr: [127.0.0.2]}', 'memberlist.advertise-addr'],
  ['memberlist: {advertise_port: 7000}', 'memberlist.advertise-port'],
  ['memberlist: {bind_addr: [203.0.113.7]}', 'memberlist.bind-addr'],
  ['memberlist: {zone_aware_routing: {role: bridge}}', 'memberlist.zone-aware-routing.role'],
  ['server: {http_listen_address: 203.0.113.7}', 'server.http-listen-address'],
])('%s', (setting, flag) => {
  it.each([
    LOKI,
    MIMIR,
    EDITED,
    LOKI + COMMON,
    'common: {replication_factor: 3, path_prefix: /loki}\n',
    'common: {ring: {instance_id: a}}\n',
    'ingester: {ring: {num_tokens: 1}}\n',
    'auth_enabled: false\n',
  ])('is ignored and reported beside %j', (block) => {
    const { given, ignored } = configOf(block + setting)
    expect([given.has(flag), ignored[0]]).toEqual([false, expect.stringContaining(`set -${flag}`)])
  })

  it.each([
    '',
    RING,
    COMMON,
    'common: {replication_factor: 3}\n',
    `profile: mimir\n${RING}`,
    `profile: mimir\n${COMMON}`,
  ])("applies in hearsayd's own file, beside %j", (block) => {
    expect(configOf(block + setting).given.has(flag)).toBe(true)
  })
})

it.each([
  [LOKI, '"${IP}"', '203.0.113.9'],
  [LOKI, '"${NO:-203.0.113.9}", cluster_label: "${A}"', ''],
  [LOKI, '203.0.113.9,\n  join_members: ["${IP}"]', ''],
  [RING, '203.0.113.9, gossip_nodes: 3, leave_timeout: 20s, message_history_buffer_bytes: 0', '203.0.113.9'],
])('beside %j, advertise_addr: %j advertises %j', (block, written, address) => {
  expect(configOf(`${block}memberlist: {advertise_addr: ${written}}`).values['memberlist.advertise-addr']).toBe(address)
})

it.each([
  [EDITED, '127.0.0.1', [], [true, true]],
  [EDITED, '127.0.0.1', ['-memberlist.bind-port=7947'], [true, false]],
  [EDITED, '127.0.0.1', ['-memberlist.bind-addr=127.0.0.2'], [false, true]],
  [EDITED, '203.0.113.7', [], [false, true]],
  [LOKI, '127.0.0.1', [], [false, false]],
])('beside %j, with %s:7946 and the flags %j, the advertised address and port apply: %j', (block, ip, argv, used) => {
  const { given } = configOf(`${block}memberlist: {advertise_addr: ${ip}, advertise_port: 7946}`, ...argv)
  expect([given.has('memberlist.advertise-addr'), given.has('memberlist.advertise-port')]).toEqual(used)
})

it.each([
  [LOKI, [], 'a:7946'],
  ['', ['-target=all'], 'a:7946'],
  ['', ['-ring.prefix=a/'], 'a'],
  [RING, [], 'a'],
])('with the file %j and the flags %j, -memberlist.join=a means %s', (file, argv, seed) => {
  const { values } = configOf(file, '-memberlist.join=a', '-memberlist.bind-port=7947', ...argv)
  expect(values['memberlist.join']).toEqual([seed])
})

it.each([
  ['consul', true],
  ['memberlist', false],
])('a multi store of etcd and %s leaves the seeds unused: %s', (secondary, isUnused) => {
  const kvstore = { store: 'multi', etcd: { endpoints: ['a'] }, multi: { primary: 'etcd', secondary } }
  expect(avoidsGossip(configOf(JSON.stringify({ ingester: { ring: { kvstore } } })).kvstores)).toBe(isUnused)
})

it("skips a page's disabled component, and reports its masked password", () => {
  const { kvstores } = configOf(`${PAGE}
ingester: {lifecycler: {ring: {kvstore: {store: etcd, etcd: {endpoints: [a], username: b, password: "********"}}}}}
pattern_ingester: {enabled: false, lifecycler: {ring: {kvstore: {store: memberlist}}}}`)
  expect(kvstores).toMatchObject([{ store: 'etcd', problems: [expect.stringContaining('password is masked')] }])
})

it("listens on a server's address if it is local, but not on a page's default of all interfaces", () => {
  const addressIn = (block: string, address: string): string =>
    configOf(`${block}server: {http_listen_address: "${address}"}`).values['server.http-listen-address']
  expect([addressIn(PAGE, '127.0.0.2'), addressIn(LOKI, ''), addressIn(PAGE, '')]).toEqual([
    '127.0.0.2',
    '',
    '127.0.0.1',
  ])
})

it("adds dskit's port to the seeds of a server's file only", () => {
  const seeds = ['a', 'n/b', '::1', '[::2]', 'c:1', 'dnssrv+d']
  const seedsIn = (block: string): readonly string[] =>
    configOf(`${block}memberlist: {rejoin_seed_nodes: ${JSON.stringify(seeds)}}`, '-memberlist.bind-port=7947').values[
      'memberlist.rejoin-seed-nodes'
    ]
  expect(seedsIn(LOKI)).toEqual(['a:7946', 'n/b:7946', '[::1]:7946', '[::2]:7946', 'c:1', 'dnssrv+d'])
  expect(seedsIn('')).toEqual(seeds)
  const { values } = configOf(`${EDITED}memberlist: {bind_port: 7947, join_members: [a]}`)
  expect(values['memberlist.join']).toEqual(['a:7946'])
})

it.each([
  [LOKI, 'pa$$word # ${A}', [], 'pa$$word'],
  [LOKI, 'pa$$word', ['-config.expand-env'], 'pa$word'],
  [LOKI, '$A\n  join_members: [${NO:-${A}}]', [], '$A'],
  [EDITED, 'Xk7$mq2Lp9-$A-${A}', [], 'Xk7$mq2Lp9-a-a'],
  [COMMON, 'Xk7$mq2Lp9-${A}', [], 'Xk7$mq2Lp9-a'],
  [RING, '${NO:-b}', [], 'b'],
  [MIMIR, 'x$NO', [], 'x$NO'],
  [MIMIR, 'x$A', [], 'xa'],
  [MIMIR, 'x$A', ['-config.expand-env=false'], 'x$A'],
  [MIMIR, 'x${NO:-b}${LINES}', [], 'x-bbc'],
  ['', 'x$NO', [], 'x'],
])('beside %j, the label %j with the flags %j is %j', (block, written, argv, label) => {
  expect(configOf(`${block}memberlist:\n  cluster_label: ${written}`, ...argv).values['memberlist.cluster-label']).toBe(
    label,
  )
})

it("reports the line of a malformed variable in Loki's file", () => {
  expect(() => configOf(`${LOKI}a: \${b c}`, '-config.expand-env')).toThrow(/^x\.yaml:2: .*write \$\$/)
})

describe('an optional runtime file', () => {
  it.each([
    ['on-startup', 'ENOENT'],
    ['keep-last-value-on-failure', '{"primary":"etcd","mirror":true}'],
  ])('with ;optional-%s is read when it appears, and its removal yields %s', async (suffix, outcome) => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-runtime-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const [base, optional] = [join(folder, 'base;v2'), join(folder, 'optional')]
    writeFileSync(base, 'multi_kv_config: {primary: consul}')
    let logged = ''
    const write = (_: string, fields?: object): void => {
      logged += JSON.stringify(fields)
    }
    const logs = (text: string) => vi.waitFor(() => expect(logged).toContain(text), { timeout: 20_000 })
    const log = { debug: write, info: write, warn: vi.fn(write), error: write }
    onTestFinished(watchMultiSwitch([base, `${optional};optional-${suffix}`], () => {}, log))
    expect(logged).toMatch(/\{"primary":"consul"\}$/)
    // Polling takes its baseline asynchronously, so a single write could precede it.
    await vi.waitFor(
      () => {
        writeFileSync(optional, 'multi_kv_config: {primary: etcd}')
        expect(logged).toContain('etcd')
      },
      { timeout: 20_000 },
    )
    logged = ''
    rmSync(optional)
    writeFileSync(base, 'multi_kv_config: {primary: consul, mirror_enabled: true}')
    await logs(outcome)
    expect(log.warn).not.toHaveBeenCalled()
  })

  it('that was never present causes a warning when it blocks a switch in another file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-runtime-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const base = join(folder, 'base')
    writeFileSync(base, '')
    const [apply, log] = [vi.fn(), { debug() {}, info() {}, warn: vi.fn(), error() {} }]
    onTestFinished(watchMultiSwitch([base, `${base}.absent;optional-on-startup`], apply, log))
    await vi.waitFor(
      () => {
        writeFileSync(base, 'multi_kv_config: {primary: etcd}')
        expect(JSON.stringify(log.warn.mock.calls)).toContain('not applied')
      },
      { timeout: 20_000 },
    )
    expect(apply).not.toHaveBeenCalled()
  })

  it.each([
    [';optional-on-startup', 'must have a path'],
    ['a;optional-on-startup;optional-keep-last-value-on-failure', 'at most one'],
    ['http://config.invalid/a;optional-on-startup', 'URLs are not supported'],
  ])('%s is rejected', (entry, message) => {
    expect(() => readMultiSwitch([entry])).toThrow(message)
  })
})
