import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { configNotes, configYaml, effectiveConfig, parseConfig, problemLines } from '../src/config.ts'
import type { Config } from '../src/resolved-config.ts'
import { readMultiSwitch, watchMultiSwitch } from '../src/runtime-config.ts'

const folder = mkdtempSync(join(tmpdir(), 'hearsay-kvstore-'))
afterAll(() => rmSync(folder, { recursive: true }))

let fileCount = 0
function fileWith(text: string): string {
  const file = join(folder, `${fileCount++}.yaml`)
  writeFileSync(file, text)
  return file
}

function configOf(yaml: string, flags: readonly string[] = [], environment = {}): Config {
  const request = parseConfig(
    ['-profile=mimir', ...(yaml ? [`-config.file=${fileWith(yaml)}`] : []), ...flags],
    environment,
  )
  if (request.kind !== 'run')
    throw new Error(request.kind === 'invalid' ? problemLines(request.problems) : request.kind)
  return request.config
}

describe('kvstore blocks', () => {
  it("gives each of Mimir's rings its own store", () => {
    const { kvstores, kvstore } = configOf(`
ingester:
  ring: {kvstore: {store: consul, prefix: a/, consul: {host: "consul:8500", http_client_timeout: 3s, consistent_reads: yes}}}
  partition_ring: {kvstore: {store: etcd, etcd: {endpoints: ["e0:2379", "e1:2379"]}}}
distributor: {ring: {kvstore: {store: memberlist}}}`)
    expect(kvstores).toMatchObject([
      {
        store: 'consul',
        keys: ['a/ring'],
        coversPrefix: false,
        consul: { address: 'consul:8500', timeoutMs: 3000, consistentReads: true },
      },
      { store: 'memberlist', keys: ['collectors/distributor'] },
      { store: 'etcd', keys: ['collectors/ingester-partitions'], etcd: { endpoints: ['e0:2379', 'e1:2379'] } },
    ])
    expect(kvstore?.place).toBe('ingester.ring.kvstore.store')
  })

  it("applies Loki's common block to all rings that do not name another store", () => {
    const { kvstores } = configOf(`
common: {ring: {kvstore: {store: etcd, prefix: loki/, etcd: {endpoints: ["e:2379"]}}}}
distributor: {ring: {kvstore: {store: memberlist}}}`)
    expect(kvstores).toMatchObject([
      { store: 'memberlist', keys: ['loki/distributor'], coversPrefix: false },
      { store: 'etcd', prefix: 'loki/', coversPrefix: true },
    ])
  })

  it('lets flags and environment variables override the file, and does not list them as ignored', () => {
    const flags = [
      '-ingester.ring.store',
      'etcd',
      '-ingester.ring.etcd.endpoints=a:1',
      '-ingester.ring.etcd.endpoints=b:1',
      '-etcd.username=u',
    ]
    const config = configOf('ingester: {ring: {kvstore: {store: consul, prefix: a/, etcd: {password: old}}}}', flags, {
      HEARSAY_ETCD_PASSWORD: 'new',
    })
    expect(config.kvstore).toMatchObject({ store: 'etcd', etcd: { endpoints: ['a:1', 'b:1'], username: 'u' } })
    expect([config.kvstore?.etcd?.password?.(), config.kvstore?.consul, config.ignored]).toEqual(['new', undefined, []])
  })

  it.each([
    'ingester: {ring: {kvstore: {consul: {host: "consul:8500"}}}}',
    'ingester: {ring: {kvstore: {store: memberlist, consul: {host: "consul:8500"}}}}',
    'common: {ring: {kvstore: {store: inmemory}}}',
    'ring: {kvstore: {consul: {host: [], unknown: 1}, etcd: {dial_timeout: soon}}}',
  ])('selects no store for %s', (yaml) => {
    const { kvstores = [] } = configOf(yaml, ['-etcd.dial-timeout=soon'])
    expect(kvstores.filter(({ consul, etcd, problems }) => consul || etcd || problems.length > 0)).toEqual([])
  })

  it.each([
    ['{store: etcd}', 'etcd.endpoints must name at least one member'],
    ['{store: consul, consul: {host: {c: 8500}}}', 'consul.host is not a valid text'],
    ['{store: etcd, etcd: {endpoints: [a, {b: 2379}]}}', 'etcd.endpoints is not a valid list'],
    ['{store: zookeeper}', 'the store must be one of'],
    ['{store: multi, multi: {primary: consul, secondary: consul}}', 'must be two of'],
    ['{store: consul, consul: {http_client_timeout: 5}}', 'http_client_timeout is not a valid duration'],
    [`{store: consul, consul: {acl_token: "\${TOKEN}"}}`, 'acl_token contains a variable'],
    ['{store: etcd, etcd: {endpoints: [e], tls_enabled: true, tls_ca_path: missing.pem}}', 'cannot be read (ENOENT)'],
    ['{store: etcd, etcd: {endpoints: [e], tls_enabled: true, tls_insecure_skip_verify: true}}', 'is not supported'],
  ])('reports %s as a note in the block of a component, and as an error in the block of hearsayd', (block, problem) => {
    expect(configNotes(configOf(`ingester: {ring: {kvstore: ${block}}}`))).toContain(problem)
    expect(() => configOf(`ring: {kvstore: ${block}}`)).toThrow(problem.replace('the store ', ''))
  })

  it.each([
    ['consul: {host: c, cas_retry_delay: 1s}', 'consul.cas_retry_delay'],
    ['consul: {hostname: c}', 'consul.hostname'],
    ['consul: "c:8500"', 'consul'],
    ['consul: {host: c, http_client_timeout: 0s}', 'consul.http_client_timeout (the timeout cannot be turned off)'],
    ['consul: {host: c}, etcd: {endpoints: [e]}', 'etcd.endpoints'],
    ['consul: {host: c}, prefx: a/', 'prefx'],
    ['etcd: {endpoints: [e], max_retries: 3}', 'etcd.max_retries'],
    ['etcd: {endpoints: [e], tls_min_version: VersionTLS13}', 'etcd.tls_min_version'],
    ['etcd: {endpoints: [e], tls_ca_path: ca.pem}', 'etcd.tls_ca_path'],
    ['etcd: {endpoints: [e], username: u}', 'etcd.username'],
  ])('lists the ignored settings in %s', (block, setting) => {
    const yaml = `ingester: {ring: {kvstore: {store: ${block.split(':')[0]}, ${block}}}}`
    expect(configOf(yaml).ignored).toEqual([`ingester.ring.kvstore.${setting}`])
  })

  it('lists as ignored an address in a block without a store, and skip-verify when a CA is set', () => {
    const etcd = `{endpoints: [e], tls_enabled: true, tls_ca_path: ${fileWith('ca')}, tls_insecure_skip_verify: true}`
    const { ignored } = configOf(`
ingester: {ring: {kvstore: {consul: {host: c}}}}
distributor: {ring: {kvstore: {store: etcd, etcd: ${etcd}}}}`)
    expect(ignored).toEqual([
      'ingester.ring.kvstore.consul.host',
      'distributor.ring.kvstore.etcd.tls_insecure_skip_verify (certificates are always verified)',
    ])
  })

  it("lists Go's proxy and certificate variables as ignored only where Go would use them", () => {
    const ignoredFor = (host: string) =>
      configOf('', ['-ring.store=consul', `-consul.hostname=${host}`], { HTTPS_PROXY: 'p', SSL_CERT_FILE: 'f' }).ignored
    expect(ignoredFor('c:8500')).toEqual([])
    expect(ignoredFor('https://c:8501').join()).toMatch(/^HTTPS_PROXY .*,SSL_CERT_FILE .*NODE_EXTRA_CA_CERTS/)
  })

  it('prints no secret', () => {
    const etcd = `{endpoints: [e], username: u, password: s3cret-1, tls_enabled: true, tls_key_path: ${fileWith('s3cret-2')}}`
    const config = configOf(`
ring: {kvstore: {store: multi, multi: {primary: consul, secondary: etcd}, consul: {host: c, acl_token: s3cret-3}, etcd: ${etcd}}}
compactor: {sharding_ring: {kvstore: {store: consul, consul: {host: "http://u:s3cret-4@c"}}}}
distributor: {ring: {kvstore: {store: consul, consul: {host: "c/?token=s3cret-5"}}}}`)
    expect([config.kvstore?.consul?.token?.(), config.kvstore?.etcd?.tls?.key?.()]).toEqual(['s3cret-3', 's3cret-2'])
    const fromFlags = configOf('', ['-ring.store=consul', '-consul.acl-token=s3cret-6', '-etcd.password=s3cret-7'])
    for (const each of [config, fromFlags]) {
      const printed = [
        configNotes(each),
        configYaml(each),
        JSON.stringify(effectiveConfig(each)),
        inspect(each.kvstores, { depth: 9 }),
      ]
      expect(printed.join()).not.toContain('s3cret')
    }
  })
})

describe('the runtime configuration', () => {
  it('is read only for multi, and a later file wins', () => {
    const files = [
      'multi_kv_config: {primary: consul, mirror_enabled: off}',
      '',
      'multi_kv_config: {primary: memberlist}',
    ].map(fileWith)
    const yaml = `runtime_config: {file: ${JSON.stringify(files.join())}}`
    expect(configOf(yaml).runtimeConfigFiles).toEqual([])
    const { runtimeConfigFiles = [] } = configOf(yaml, [
      '-ring.store=multi',
      '-multi.primary=consul',
      '-multi.secondary=memberlist',
    ])
    expect(readMultiSwitch(runtimeConfigFiles)).toEqual({ primary: 'memberlist', mirror: false })
  })

  it('is read again after a failed system call, which is reported once', () => {
    const file = fileWith('multi_kv_config: {primary: etcd}')
    const [apply, log] = [vi.fn(), { debug() {}, info() {}, warn: vi.fn(), error() {} }]
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    // The test is synchronous, so the watcher cannot report the file's return.
    renameSync(file, `${file}.away`)
    onTestFinished(watchMultiSwitch([file], apply, log))
    vi.advanceTimersByTime(5000)
    renameSync(`${file}.away`, file)
    vi.advanceTimersByTime(1000)
    expect(apply).toHaveBeenLastCalledWith({ primary: 'etcd' })
    expect(log.warn).toHaveBeenCalledOnce()
  })

  it('rejects a URL as unsupported, without logging its credentials', () => {
    const warnings: unknown[] = []
    const log = { debug() {}, info() {}, error() {}, warn: (...line: unknown[]) => void warnings.push(line) }
    watchMultiSwitch(['https://u:s3cret@config.invalid/runtime.yaml'], () => {}, log)()
    expect(JSON.stringify(warnings)).toContain('URLs are not supported')
    expect(JSON.stringify(warnings)).not.toContain('s3cret')
  })

  it.each(['a: 1\n---\nmulti_kv_config: {primary: etcd}', 'overrides:\n  multi_kv_config: {primary: etcd}'])(
    'reports the misplaced block in %j',
    (text) => {
      const [apply, log] = [vi.fn(), { debug() {}, info() {}, warn: vi.fn(), error() {} }]
      watchMultiSwitch([fileWith(text)], apply, log)()
      expect(apply).not.toHaveBeenCalled()
      expect(log.warn.mock.calls.map(([, { error }]) => error)).toEqual([
        expect.stringContaining('only at the top level of the first YAML document'),
      ])
    },
  )

  it('names the line of a syntax error without quoting the file', () => {
    const file = fileWith('a: 1\nkey: "s3cret" x\n')
    expect(() => readMultiSwitch([file])).toThrow(new Error(`${file}:2: is not YAML`))
  })
})
