// Tests that real Mimir, Loki and Tempo files start a member, that YAML is parsed as in Go, and that errors include
// line numbers.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of files are written so
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Config, nodeOptions, parseConfig, problemLines } from '@hearsay/config'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { afterAll, describe, expect, it } from 'vitest'
import type { ReadyLine } from '../src/daemon.ts'
import { createLogger } from '../src/log.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const configurations = join(import.meta.dirname, 'configurations')
const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-file-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

let written = 0
const file = (content: string | Uint8Array) => {
  const path = join(scratch, `${++written}.yaml`)
  writeFileSync(path, content)
  return path
}
const read = (content: string | Uint8Array, ...flags: string[]) =>
  parseConfig([`-config.file=${file(content)}`, ...flags], { ZONE: 'a', EMPTY: '' })
const config = (content: string | Uint8Array, ...flags: string[]): Config => {
  const request = read(content, ...flags)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  return request.config
}
/** Returns the error messages for a file, without the directory in its path. */
const problems = (content: string | Uint8Array, ...flags: string[]) => {
  const request = read(content, ...flags)
  const told = request.kind === 'invalid' ? problemLines(request.problems) : request.kind
  return told.replaceAll(`${scratch}/`, '').replaceAll(/^\d+\.yaml/gm, 'x.yaml')
}

describe('a configuration file of Mimir, Loki or Tempo', () => {
  const variables = { POD_NAME: 'ingester-zone-a-0', ZONE: 'a' }
  const onLoopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const start = (name: string, ...flags: string[]) => {
    const io = Object.assign(new FakeIo(), { environment: variables })
    const argv = [`-config.file=${join(configurations, name)}`, '-profile=mimir', '-config.expand-env', ...flags]
    const done = main([...argv, ...onLoopback], io)
    return { io, done, ready: Promise.race([io.until(({ out }) => out !== ''), done]) }
  }
  const stop = async (...daemons: ReturnType<typeof start>[]) => {
    for (const { io } of daemons) io.signals.emit('SIGTERM')
    expect(await Promise.all(daemons.map(({ done }) => done))).toEqual(daemons.map(() => 0))
  }

  it.each(readdirSync(configurations))(
    '%s starts a member, with one warning about all ignored settings',
    async (name) => {
      const daemon = start(name, '-memberlist.join=', '-log.format=logfmt', '-log.level=warn')
      await daemon.ready
      expect([daemon.io.err, daemon.io.out]).toEqual([expect.any(String), expect.stringMatching(/^\{"ready":true/)])
      const ours = ['memberlist', 'server']
      const others = [...readFileSync(join(configurations, name), 'utf8').matchAll(/^(\w+):.*(?:\n .*)*/gm)].filter(
        ([, key]) => !ours.includes(key!),
      )
      expect(daemon.io.logLines).toHaveLength(1)
      const listed = /settings="(.*?)"/.exec(daemon.io.logLines[0]!)![1]!.split(' ')
      // Blocks that configure a ring are read, and so is the setting that enables ingest storage.
      for (const [block, key] of others)
        expect(listed.includes(key!), key).toBe(
          !/\b(\w+_)?ring:|^common:.*replication_factor|^ingest_storage:/s.test(block),
        )
      await stop(daemon)
    },
  )

  it('accepts Mimir flags and lists them in the warning about ignored settings', async () => {
    const unit = [
      '-target',
      'all',
      '-auth.multitenancy-enabled=false',
      '-server.grpc-listen-port=9095',
      '--ingester.ring.replication-factor=1',
    ]
    const daemon = start('mimir-helm.yaml', ...unit, '-memberlist.join=', '-log.level=warn')
    await daemon.ready
    expect(daemon.io.logLines).toHaveLength(1)
    expect(daemon.io.logLines[0]).toMatch(
      /settings="-target -auth\.multitenancy-enabled -server\.grpc-listen-port -ingester\.ring\.replication-factor .*\bruler\b/,
    )
    await stop(daemon)
    // An unknown flag is always an error. Without the mimir profile, Mimir's flags are errors too.
    const flagsOf = (...argv: string[]) => {
      const request = parseConfig(argv)
      return request.kind === 'invalid' ? request.problems.map(({ flag }) => flag) : request.kind
    }
    expect(
      flagsOf('-profile=mimir', '-target=all', '-targets=all', '-memberlist.joins=a', '-server.grpc-nonsense=1'),
    ).toEqual(['-targets', '-memberlist.joins', '-server.grpc-nonsense'])
    expect(flagsOf('-target=all', '-ingester.ring.store=memberlist')).toEqual(['-target', '-ingester.ring.store'])
  })

  it.each([
    ['Loki 3.7.6', '-print-config-stderr -verify-config -list-targets -config.ballast-bytes=1 -log.use-sync=true'],
    ['Loki 3.0.0', '-table-manager.retention-period=0s -bloom-compactor.enabled=false -legacy-read-mode=false'],
    ['Loki 2.9.8', '-s3.url=s3://a -azure.environment=a -gcs.bucketname=a -swift.region-name=a -cos.region=a'],
    ['Loki 2.9.8', '-dynamodb.url=a -bigtable.project=a -cassandra.port=1 -grpc-store.server-address=a -metrics.url=a'],
    [
      'Mimir',
      '-modules -help-all -tokengen.token-file=a -print.config -mem-ballast-size-bytes=1 -debug.block-profile-rate=1',
    ],
    [
      'Tempo, 2026-08',
      '-health -health.url=http://a -config.verify -worker.ring.instance-id=a -generator.ring.store=a',
    ],
  ])('may be used with the flags of %s: %s', (_, given) => {
    const unit = given.split(' ')
    expect(config('', '-profile=mimir', ...unit).ignored).toEqual(unit.map((flag) => flag.replace(/=.*/, '')))
  })

  it('accepts the Tempo flag that lists the seeds', () => {
    const { values, ignored, given } = config('', '-profile=mimir', '-memberlist.host-port=a:1', '-memberlist.join=b:2')
    expect([values['memberlist.join'], ignored]).toEqual([['a:1', 'b:2'], []])
    expect(given.has('memberlist.join')).toBe(true)
  })

  // Keys from a dskit version after 2026-08-21, which hearsayd does not know.
  const newer = 'memberlist:\n  cas_retry_min_backoff: 1ms\n  zone_aware_routing: {later: {a: 1}}\n'
  const newerFlag = '-memberlist.cas-retry-max-backoff=1s'

  it('accepts memberlist settings of a newer release and warns that they are ignored', () => {
    const settings = ['memberlist.cas_retry_min_backoff', 'memberlist.zone_aware_routing.later']
    const { ignored } = config(newer, '-profile=mimir', newerFlag)
    expect(ignored).toEqual(['-memberlist.cas-retry-max-backoff', ...settings])
    expect(config(`profile: mimir\n${newer}`).ignored).toEqual(settings)
    expect(problems(newer, newerFlag).replaceAll(/; -profile=mimir ignores .*/g, '')).toBe(
      '-memberlist.cas-retry-max-backoff: no such flag\n' +
        settings.map((setting, index) => `x.yaml:${index + 2}: ${setting}: no such key\n`).join(''),
    )
  })

  it.each([
    ['gosip_interval: 1s', 'gossip_interval'],
    ['gossip-interval: 1s', 'gossip_interval'],
    // `join` is the flag's name, not the key's. Ignoring it would start the member without seeds.
    ['join: [a]', 'join_members'],
  ])('is rejected for the typo %s under memberlist', (setting, meant) => {
    const told = new RegExp(`^x\\.yaml:2: memberlist\\.\\S+: no such key; did you mean ${meant}\\?\n$`)
    expect(problems(`memberlist:\n  ${setting}\n`, '-profile=mimir')).toMatch(told)
  })

  it('starts members that join each other, given one Mimir file and one Loki file', async () => {
    const mimir = start('mimir-helm.yaml', '-memberlist.join=')
    await mimir.ready
    const { memberlist } = JSON.parse(mimir.io.out) as ReadyLine
    const loki = start('loki-helm.yaml', `-memberlist.join=${memberlist}`)
    await loki.ready
    const { http } = JSON.parse(loki.io.out) as ReadyLine
    expect(await (await fetch(`${http}/ready`)).json()).toMatchObject({ joined: true })
    await stop(mimir, loki)
  })

  it('sets the heartbeat timeouts of the component rings', async () => {
    const daemon = start('mimir-helm.yaml', '-memberlist.join=')
    await daemon.ready
    const { http } = JSON.parse(daemon.io.out) as ReadyLine
    const timestamp = Math.floor(Date.now() / 1000) - 120
    const instance = { addr: '10.0.0.1:9095', timestamp, state: 'ACTIVE', tokens: [1] }
    for (const key of ['collectors%2Fring', 'collectors%2Fother']) {
      const body = JSON.stringify({ ingesters: { 'i-1': instance } })
      expect((await fetchApi(`${http}/api/v1/kv/${key}?codec=ringDesc`, { method: 'PUT', body })).status).toBe(201)
    }
    const instancesOf = async (key: string) => {
      const { instances } = (await (await fetchApi(`${http}/api/v1/rings/${key}`)).json()) as { instances: object[] }
      return instances
    }
    expect(await instancesOf('collectors%2Fring')).toMatchObject([{ id: 'i-1', healthy: true }])
    expect(await instancesOf('collectors%2Fother')).toMatchObject([{ id: 'i-1', healthy: false }])
    await stop(daemon)
  })

  it('is printed by -config.check, which exits with status 0', async () => {
    const daemon = start('mimir-microservices.yaml', '-config.check')
    expect(await daemon.done).toBe(0)
    expect(daemon.io.out).toContain('  cluster_label: metrics-eu-central # line 15\n')
    expect(daemon.io.out).toContain('profile: mimir # -profile\n')
    expect(daemon.io.err).toMatch(/^these settings have no effect here: .* ingest_storage\.kafka\b.*\n$/)
    // The output is itself a valid configuration file.
    expect(config(daemon.io.out).values['memberlist.zone-aware-routing.instance-availability-zone']).toBe('a')
  })
})

describe('misplaced memberlist settings', () => {
  const names = 'this file lists no members to join'
  it.each([
    [
      'memberlist:\njoin_members: [a:7946]',
      `2: join_members: must be indented under memberlist:; as written, ${names}`,
    ],
    [
      'memberlist:\njoin_members:\n- a:7946',
      `2: join_members: must be indented under memberlist:; as written, ${names}`,
    ],
    ['cluster_label: a', '1: cluster_label: must be indented under memberlist:'],
    [
      'kind: ConfigMap\ndata:\n  memberlist:\n    join_members: [a:7946]',
      `3: data.memberlist: must be at the top level of the file; as written, ${names}`,
    ],
    [
      'kind: ConfigMap\ndata:\n  mimir.yaml: |\n    memberlist:\n      join_members: [a:7946]',
      `3: data.mimir.yaml: contains an embedded configuration, which must be in its own file; as written, ${names}`,
    ],
    [
      `kind: Secret\ndata:\n  mimir.yaml: ${btoa('memberlist:\n  join_members: [a:7946]\n')}`,
      `3: data.mimir.yaml: contains a base64-encoded configuration, which must be decoded into its own file; as written, ${names}`,
    ],
    [
      'common:\n  ring:\n    join_members: [a:7946]',
      `3: common.ring.join_members: must be nested under memberlist:; as written, ${names}`,
    ],
  ])('are reported as errors in %j', (content, problem) => {
    expect(problems(content)).toBe(`x.yaml:${problem}\n`)
  })
})

describe('docs/configuration.md', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/configuration.md'), 'utf8')

  it('has an example that is valid', () => {
    const [, example = ''] = /```yaml\n([\s\S]*?)```/.exec(page) ?? []
    expect(problems(example.replace(/ encryption_key_file.*/, ''))).toBe('run')
    expect(config(example.replace(/ encryption_key_file.*/, '')).values).toMatchObject({ 'ring.key': 'workers' })
  })
})

describe('a YAML value', () => {
  const value = (yaml: string, name: string) =>
    (config(`memberlist:\n  ${yaml}\n`, '-config.expand-env').values as Readonly<Record<string, unknown>>)[name]

  it.each([
    ['join_members: a', ['a']],
    ['join_members: "a:1, b:2"', ['a:1', 'b:2']],
    ['join_members: [a, "b,c"]', ['a', 'b', 'c']],
    ['join_members:\n  - a\n  - b', ['a', 'b']],
    ['join_members: []', []],
    ['join_members:', []],
    ['join_members: [a, ]', ['a']],
  ])('%j is parsed as a list of seeds', (yaml, seeds) => {
    expect(value(yaml, 'memberlist.join')).toEqual(seeds)
  })

  it.each([
    ['compression_enabled: false', 'memberlist.compression-enabled', false],
    ['compression_enabled: No', 'memberlist.compression-enabled', false],
    ['compression_enabled: off # too slow', 'memberlist.compression-enabled', false],
    ['compression_enabled: ~', 'memberlist.compression-enabled', true],
    ['rejoin_interval: 0', 'memberlist.rejoin-interval', 0],
    ["rejoin_interval: '1m30s'", 'memberlist.rejoin-interval', 90_000],
    ['bind_port: "7000"', 'memberlist.bind-port', 7000],
    ['cluster_label: 007', 'memberlist.cluster-label', '007'],
    ['cluster_label: 2025-01-01', 'memberlist.cluster-label', '2025-01-01'],
    ['cluster_label: yes', 'memberlist.cluster-label', 'yes'],
    ['cluster_label: ""', 'memberlist.cluster-label', ''],
    ['delegate_protocol: [2, 5, 4]', 'memberlist.delegate-protocol', { min: 2, max: 5, current: 4 }],
    ['delegate_protocol: 2,5,4', 'memberlist.delegate-protocol', { min: 2, max: 5, current: 4 }],
  ])('%s is parsed as in Go', (yaml, name, meant) => {
    expect(value(yaml, name)).toEqual(meant)
  })

  it.each([
    ['${ZONE}', 'a'],
    ['$ZONE-1', 'a-1'],
    ['${ZONE:b}', 'a'],
    ['${NOWHERE:b}', 'b'],
    ['${EMPTY:b}', 'b'],
    // Loki's syntax for defaults.
    ['${NOWHERE:-b}', 'b'],
    ['x${NOWHERE}y', 'xy'],
    ['cost$', 'cost$'],
  ])('with -config.expand-env, %s expands to %s', (text, meant) => {
    expect(value(`cluster_label: ${text}`, 'memberlist.cluster-label')).toBe(meant)
  })
})

describe('the advertised port of a file', () => {
  const logger = createLogger({ format: 'logfmt', level: 'error', write: () => {} })

  it('takes effect only if an advertise address is also set, as in Mimir', () => {
    const port = 'memberlist:\n  bind_port: 7000\n  advertise_port: 7946\n'
    expect(nodeOptions(config(port), logger)).not.toHaveProperty('advertisePort')
    expect(nodeOptions(config(`${port}  advertise_addr: 10.0.0.1\n`), logger).advertisePort).toBe(7946)
    expect(nodeOptions(config(port, '-memberlist.advertise-port=1'), logger).advertisePort).toBe(1)
  })
})

describe('a configuration file', () => {
  const label = 'memberlist:\n  cluster_label: x\n'
  const utf16 = Uint8Array.from(Buffer.from(`\ufeff${label}`, 'utf16le'))

  it.each([
    ['with the line ends of Windows', label.replaceAll('\n', '\r\n')],
    ['with a byte order mark', `\ufeff${label}`],
    ['that PowerShell wrote', utf16],
    ['that begins with a comment and a document mark', `# ours\n---\n${label}`],
    ['as JSON', '{"memberlist": {"cluster_label": "x"}}'],
    [
      'with anchors and merges',
      `base: &base {cluster_label: y, bind_port: 1}\nmemberlist:\n  <<: *base\n  cluster_label: x\n`,
    ],
    ['with a merge of merges in a circle', `memberlist: &me\n  <<: [*me, *me]\n  cluster_label: x\n`],
  ])('%s is read', (_, content) => {
    expect(config(content).values['memberlist.cluster-label']).toBe('x')
  })

  it.each(['', '\n', '# nothing yet\n', '---\n', 'memberlist:\n'])('%j sets nothing', (content) => {
    expect(config(content).given).toEqual(new Map([['config.file', '-config.file']]))
  })

  it('is read up to the end of its first document, with a warning about the others', () => {
    const { values, ignored } = config(`${label}---\nmemberlist: {cluster_label: y}\n`)
    expect([values['memberlist.cluster-label'], ignored]).toEqual(['x', ['further documents']])
  })

  it.each([
    ['- $GOSSIP', ['memberlist.join_members (the environment has no GOSSIP)']],
    ['["${GOSSIP}"]', ['memberlist.join_members (the environment has no GOSSIP)']],
    ['${GOSSIP}', ['memberlist.join_members (the environment has no GOSSIP)']],
    ['${GOSSIP}${RING}', ['memberlist.join_members (the environment has no GOSSIP, RING)']],
    ['${GOSSIP:}', []],
    ['$EMPTY', []],
    ['["$GOSSIP", a]', []],
  ])('warns if all variables in the setting %s are unset', (seeds, warned) => {
    const content = `target: a$GOSSIP\nmemberlist:\n  join_members:${seeds.startsWith('-') ? '\n   ' : ''} ${seeds}\n`
    expect(config(content, '-config.expand-env').ignored.filter((setting) => setting !== 'target')).toEqual(warned)
  })

  it.each(['encryption_key: ${KEY}', 'allowed_cidr: [$KEY]', 'encryption_key_file: $EMPTY'])(
    'is rejected if the variable in the security setting %s is empty',
    (setting) => {
      const told = /^x\.yaml:2: memberlist\.\w+: is empty, since the environment has no value for \w+\n$/
      expect(problems(`memberlist:\n  ${setting}\n`, '-config.expand-env')).toMatch(told)
    },
  )

  it.each([
    ['memberlist:\n\tbind_port: 1\n', 'x.yaml:2: begins with a tab; YAML must be indented with spaces\n'],
    ['{{- if .Values.a }}\na: 1\n', 'x.yaml:1: is a template; render it first\n'],
    ['memberlist:\n  bind_port: 1\n  bind_port: 2\n', 'x.yaml:3: bind_port appears twice in the same block\n'],
    [
      'target: all\n---\nmemberlist:\n  join_members: [a]\n',
      'x.yaml:3: memberlist: is in a later YAML document, and only the first is read; remove the --- before it\n',
    ],
    [
      'memberlist:\n  join_members:\n    - a: 7946\n',
      'x.yaml:2: memberlist.join_members: must be a list of plain values; write a:7946 without a space\n',
    ],
    ['memberlist: *ours\n', 'x.yaml:1: there is no anchor &ours\n'],
    [`memberlist: ${'['.repeat(50_000)}`, 'x.yaml:1: is nested too deeply: the limit is 64 levels (MAX_YAML_DEPTH)\n'],
    [
      'memberlist:\n  join_members: &all [*all]\n',
      'x.yaml:2: memberlist.join_members: must be a list of plain values\n',
    ],
    ['- memberlist\n', 'x.yaml:1: must be blocks of keys, such as memberlist:\n'],
    ['memberlist: "a\n', expect.stringMatching(/^x\.yaml:\d: is not YAML: .*quote\n$/)],
    [
      Uint8Array.of(0x61, 0x3a, 0x20, 0xff),
      '-config.file: x.yaml is not UTF-8 text, or UTF-16 with a byte order mark; save it as UTF-8\n',
    ],
  ])('$0 is rejected', (content, told) => {
    expect(problems(content).replace(/ \d+\.yaml/, ' x.yaml')).toEqual(told)
  })

  it('names the empty variable that made it invalid YAML', () => {
    const told = /^x\.yaml:2: is not YAML: .*; the environment has no value for GOSSIP\n$/
    expect(problems('memberlist:\n  join_members: [$GOSSIP, a]\n', '-config.expand-env')).toMatch(told)
  })

  it('with many keys or nested aliases is read in linear time', () => {
    const many = Array.from({ length: 20_000 }, (_, index) => `  k${index}: 1\n`).join('')
    const lists = Array.from({ length: 30 }, (_, index) => `l${index + 1}: &l${index + 1} [*l${index}, *l${index}]\n`)
    const content = `l0: &l0 [x]\n${lists.join('')}limits:\n${many}memberlist:\n  join_members: *l30\n`
    expect(problems(content)).toMatch(/must be a list of plain values\n$/)
  })

  it('is rejected if it is missing or not a regular file', () => {
    const told = (path: string) => {
      const request = parseConfig([`-config.file=${path}`])
      return request.kind === 'invalid' ? problemLines(request.problems) : request.kind
    }
    expect(told('/nowhere/x.yaml')).toBe('-config.file: there is no file /nowhere/x.yaml\n')
    expect(told(scratch)).toBe(`-config.file: ${scratch} is a directory; specify a file\n`)
    expect(told('')).toContain('-config.file: is empty')
  })
})

describe('errors in a configuration file', () => {
  it('are reported all at once, in the order of the lines, with the allowed values', () => {
    const content = [
      'memberlst: {}',
      'memberlist:',
      '  gosip_interval: 1s',
      '  gossip_interval: 5',
      '  join_members: {a: 1}',
      '  node_name: ${ZONE}',
      '  bind_port: 70000',
      '  stream_timeout: 1d',
      '  propagation_delay_tracker: on',
      'server:',
      '  http_listen_prot: 80',
      '  log_level: trace',
      'memberlist.join: a',
      'data-dir: /data',
    ]
    expect(problems(content.join('\n'), '-nonsense').split('\n')).toEqual([
      '-nonsense: no such flag; -help lists all of them',
      'x.yaml:1: memberlst: no such block; did you mean memberlist?',
      'x.yaml:3: memberlist.gosip_interval: no such key; did you mean gossip_interval?',
      'x.yaml:4: memberlist.gossip_interval: invalid value "5": a duration needs a unit, such as 5s or 5ms',
      'x.yaml:5: memberlist.join_members: must be a value, not a block of keys',
      'x.yaml:6: memberlist.node_name: contains a variable; set -config.expand-env=true to expand it',
      'x.yaml:7: memberlist.bind_port: invalid value "70000": must be a port from 0 to 65535',
      'x.yaml:8: memberlist.stream_timeout: invalid value "1d": Go\'s durations have no days or weeks; write 24h',
      'x.yaml:9: memberlist.propagation_delay_tracker: must be a block of keys',
      'x.yaml:11: server.http_listen_prot: no such key; did you mean http_listen_port?',
      'x.yaml:12: server.log_level: invalid value "trace": must be one of debug, info, warn, error',
      'x.yaml:13: memberlist.join: is at the top level; it belongs in a block: memberlist: join_members',
      'x.yaml:14: data-dir: no such block; did you mean data_dir?',
      '',
    ])
  })

  it('include the line number for conflicting settings', () => {
    expect(problems('ring:\n  num_tokens: 1\n')).toBe('x.yaml:2: ring.num_tokens: has no effect without -ring.key\n')
  })

  it('never reveal an encryption key', () => {
    const key = 'bm90IGEga2V5'
    expect(problems(`memberlist:\n  encryption_key: ${key}\n`)).toMatch(
      /^x\.yaml:2: memberlist\.encryption_key: .*bytes/,
    )
    expect(problems(`memberlist:\n  encryption_key: ${key}\n`)).not.toContain(key)
  })
})
