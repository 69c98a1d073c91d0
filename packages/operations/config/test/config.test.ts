// Tests profile defaults, flag overrides and error reporting. Expected values come from dskit's flags and memberlist's
// presets.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { flagProblem, nodeOptions, parseConfig, problemLines } from '../src/config.ts'
import type { Config } from '../src/resolved-config.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const logger = { debug() {}, info() {}, warn() {}, error() {} }
const config = (...argv: string[]): Config => {
  const request = parseConfig(argv)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  return request.config
}
const options = (...argv: string[]) => nodeOptions(config(...argv), logger)
const problems = (...argv: string[]) => {
  const request = parseConfig(argv)
  return request.kind === 'invalid' ? request.problems : []
}

it('passes a flush timeout only if it was set, even to its default', () => {
  expect(options()).not.toHaveProperty('flushTimeoutMs')
  expect(options('-memberlist.broadcast-timeout-for-local-updates-on-shutdown=10s').flushTimeoutMs).toBe(10_000)
})

describe('-memberlist.bind-port-range', () => {
  it('replaces the default port', () => {
    const { bindPort, bindPortRange } = options('-memberlist.bind-port-range=8000-8015')
    expect([bindPort, bindPortRange]).toEqual([undefined, { first: 8000, last: 8015 }])
    expect(options()).not.toHaveProperty('bindPortRange')
  })

  it('can be set in the configuration file', () => {
    const file = join(scratch, 'range.yaml')
    writeFileSync(file, 'memberlist:\n  bind_port_range: 8000-8015\n  packet_size: 1000\n')
    expect(options(`-config.file=${file}`)).toMatchObject({
      bindPortRange: { first: 8000, last: 8015 },
      packetSizeBytes: 1000,
    })
  })

  it.each([
    ['must be two ports, such as', '8000'],
    ['at most 256 ports', '8000-9000'],
    ['must not end before it begins', '8001-8000'],
    ['-memberlist.bind-port)', '8000-8015', '-memberlist.bind-port=8000'],
  ])('is refused with "%s"', (message, range, ...others) => {
    expect(problems(`-memberlist.bind-port-range=${range}`, ...others)).toEqual([
      { flag: '-memberlist.bind-port-range', message: expect.stringContaining(message) },
    ])
  })
})

it('-memberlist.packet-size uses the default of the transport when unset', () => {
  expect(options()).not.toHaveProperty('packetSizeBytes')
  expect(options('-memberlist.packet-size=8000').packetSizeBytes).toBe(8000)
})

describe('profiles', () => {
  it('mimir has dskit’s defaults', () => {
    const { values } = config('-profile=mimir')
    expect(values).toMatchObject({
      'memberlist.randomize-node-name': true,
      'memberlist.transport': 'tcp',
      'memberlist.bind-addr': ['0.0.0.0'],
      'memberlist.bind-port': 7946,
      'memberlist.stream-timeout': 2000,
      'memberlist.retransmit-factor': 4,
      'memberlist.gossip-interval': 200,
      'memberlist.gossip-nodes': 3,
      'memberlist.pullpush-interval': 30_000,
      'memberlist.gossip-to-dead-nodes-time': 30_000,
      'memberlist.dead-node-reclaim-time': 0,
      'memberlist.compression-enabled': true,
      'memberlist.compression-algorithm': 'lzw',
      'memberlist.left-ingesters-timeout': 300_000,
      'memberlist.obsolete-entries-timeout': 30_000,
      'memberlist.leave-timeout': 20_000,
      'kv.allow-foreign-codecs': false,
    })
  })

  it('mimir uses the transport defaults of Mimir 2.17 and later, and other profiles use those of dskit', () => {
    const ofMimir = { packetDialTimeoutMs: 500, packetWriteTimeoutMs: 500, maxConcurrentWrites: 5 }
    expect(options('-profile=mimir')).toMatchObject({
      tcp: { ...ofMimir, acquireWriterTimeoutMs: 1000 },
      waitingPackets: 1024,
    })
    expect(options('-memberlist.transport=tcp').tcp).toEqual({
      packetDialTimeoutMs: 2000,
      packetWriteTimeoutMs: 5000,
      maxConcurrentWrites: 3,
      acquireWriterTimeoutMs: 250,
    })
    // Flags from Loki and Tempo override these defaults.
    expect(options('-profile=mimir', '-memberlist.max-concurrent-writes=3').tcp).toMatchObject({
      ...ofMimir,
      maxConcurrentWrites: 3,
    })
  })

  it.each([
    ['lan', { interval: 200, nodes: 3, pullpush: 30_000, dead: 30_000, factor: 4, stream: 10_000 }],
    ['wan', { interval: 500, nodes: 4, pullpush: 60_000, dead: 60_000, factor: 4, stream: 30_000 }],
    ['local', { interval: 100, nodes: 3, pullpush: 15_000, dead: 15_000, factor: 2, stream: 1000 }],
  ])('%s uses the timings of memberlist, UDP and any codec', (profile, numbers) => {
    expect(config(`-profile=${profile}`).values).toMatchObject({
      'memberlist.gossip-interval': numbers.interval,
      'memberlist.gossip-nodes': numbers.nodes,
      'memberlist.pullpush-interval': numbers.pullpush,
      'memberlist.gossip-to-dead-nodes-time': numbers.dead,
      'memberlist.retransmit-factor': numbers.factor,
      'memberlist.stream-timeout': numbers.stream,
      'memberlist.transport': 'udp',
      'memberlist.randomize-node-name': false,
      'kv.allow-foreign-codecs': true,
    })
  })

  it('lan is the default', () => {
    expect(config().profile).toBe('lan')
  })

  it('are overridden by flags, in any order', () => {
    expect(config('-memberlist.gossip-interval=1s', '-profile=mimir').values['memberlist.gossip-interval']).toBe(1000)
  })

  it('serf and alertmanager use the lan timings and the protocol versions that their members require', () => {
    // Unlike lan, these profiles follow their Go members: a dead member's name cannot be reclaimed until it is reaped.
    const { values: lan } = config('-profile=lan', '-memberlist.dead-node-reclaim-time=0')
    const versions = { min: 2, max: 5, current: 5 }
    expect(config('-profile=serf').values).toEqual({
      ...lan,
      profile: 'serf',
      'memberlist.delegate-protocol': versions,
    })
    expect(config('-profile=alertmanager').values).toEqual({ ...lan, profile: 'alertmanager' })
  })

  // Go compares strings by their bytes, and so do Alertmanagers: https://go.dev/ref/spec#Comparison_operators
  it('alertmanager has a default name that sorts after typical member names', () => {
    const name = options('-profile=alertmanager').name!
    expect(name).toContain(hostname())
    for (const other of ['01JFXQ6V9GZ4T8N3', 'zzz-9.example.com', 'ZZZ', 'prometheus_1', '_', '-'])
      expect(Buffer.compare(Buffer.from(name), Buffer.from(other))).toBe(1)
    expect(options('-profile=alertmanager', '-memberlist.nodename=me').name).toBe('me')
  })

  it('alertmanager has a unique default name, unless the suffix is turned off', () => {
    expect(options('-profile=alertmanager').name).not.toBe(options('-profile=alertmanager').name)
    expect(options('-profile=alertmanager', '-memberlist.randomize-node-name=false').name).toBe(
      `~hearsay-${hostname()}`,
    )
  })

  it('serf accepts several tags, whose values may contain =', () => {
    expect(options('-profile=serf', '-serf.tag=role=web', '-serf.tag', 'q=a=b,c').tags).toEqual({
      role: 'web',
      q: 'a=b,c',
    })
    expect(options().tags).toBeUndefined()
    expect(problems('-serf.tag=role=web', '-ring.key=r')).toEqual([
      { flag: '-serf.tag', message: 'requires -profile=serf' },
    ])
    expect(problems('-profile=serf', '-ring.key=r').map(({ flag }) => flag)).toEqual(['-ring.key'])
    expect(problems('-serf.tag=role')).toEqual([{ flag: '-serf.tag', message: expect.stringContaining('name=value') }])
  })
})

describe('the options of the node', () => {
  it('use the host name as the node name, with a random suffix only under the mimir profile', () => {
    expect(options().name).toBe(hostname())
    expect(options('-memberlist.nodename=x').name).toBe('x')
    expect(options('-profile=mimir', '-memberlist.nodename=x').name).toMatch(/^x-[0-9a-f]{8}$/)
    expect(options('-profile=mimir', '-memberlist.randomize-node-name=false').name).toBe(hostname())
  })

  it('have an advertised port only when one was given', () => {
    expect(options('-memberlist.bind-port=0')).not.toHaveProperty('advertisePort')
    expect(options('-memberlist.advertise-port=7946').advertisePort).toBe(7946)
  })

  it('reflect every flag', () => {
    expect(
      options(
        '-memberlist.join=a:1,b:2',
        '-memberlist.bind-addr=127.0.0.1',
        '-memberlist.bind-port=1',
        '-memberlist.advertise-addr=10.0.0.1',
        '-memberlist.cluster-label=prod',
        '-memberlist.cluster-label-verification-disabled',
        '-memberlist.gossip-interval=300ms',
        '-memberlist.gossip-nodes=5',
        '-memberlist.pullpush-interval=10s',
        '-memberlist.stream-timeout=4s',
        '-memberlist.retransmit-factor=2',
        '-memberlist.gossip-to-dead-nodes-time=40s',
        '-memberlist.dead-node-reclaim-time=50s',
        '-memberlist.compression-algorithm=snappy',
        '-memberlist.left-ingesters-timeout=1m',
        '-memberlist.obsolete-entries-timeout=2m',
        '-memberlist.rejoin-interval=90s',
        '-memberlist.rejoin-seed-nodes=c:3',
        '-memberlist.abort-if-fast-join-fails',
        '-memberlist.abort-if-fast-join-fails-min-nodes=2',
        '-memberlist.min-join-backoff=2s',
        '-memberlist.max-join-backoff=30s',
        '-memberlist.max-join-retries=4',
        '-memberlist.transport=tcp',
        '-memberlist.delegate-protocol=2,5,4',
        '-memberlist.packet-dial-timeout=3s',
        '-memberlist.packet-write-timeout=0',
        '-memberlist.max-concurrent-writes=7',
        '-memberlist.acquire-writer-timeout=1s',
        '-memberlist.received-messages-queue-size=99',
        '-memberlist.broadcast-timeout-for-local-updates-on-shutdown=0s',
        '-memberlist.leave-timeout=6s',
        '-kv.allow-foreign-codecs=false',
      ),
    ).toMatchObject({
      join: ['a:1', 'b:2'],
      bindAddress: ['127.0.0.1'],
      bindPort: 1,
      advertiseAddress: '10.0.0.1',
      label: 'prod',
      labelMode: 'ignore',
      tuning: {
        gossip: { intervalMs: 300, nodes: 5, retransmitMultiplier: 2, toTheDeadMs: 40_000 },
        pushPull: { intervalMs: 10_000 },
        streamTimeoutMs: 4000,
        deadNodeReclaimMs: 50_000,
      },
      compression: 'snappy',
      leftIngestersTimeoutMs: 60_000,
      obsoleteEntriesTimeoutMs: 120_000,
      rejoinEveryMs: 90_000,
      rejoinSeeds: ['c:3'],
      requireJoin: true,
      joinMinNodes: 2,
      joinRetry: { minBackoffMs: 2000, maxBackoffMs: 30_000, maxRetries: 4 },
      transport: 'tcp',
      delegateProtocol: { min: 2, max: 5, current: 4 },
      tcp: {
        packetDialTimeoutMs: 3000,
        packetWriteTimeoutMs: 0,
        maxConcurrentWrites: 7,
        acquireWriterTimeoutMs: 1000,
      },
      waitingPackets: 99,
      flushTimeoutMs: 0,
      goodbyeTimeoutMs: 6000,
      allowForeignCodecs: false,
    })
  })

  it('have no compression when it is off, whatever the algorithm', () => {
    expect(options('-memberlist.compression-enabled=false').compression).toBe('none')
    // Empty means lzw, as in dskit.
    expect(options('-memberlist.compression-algorithm=').compression).toBe('lzw')
  })

  it('are reported by flag name when the node rejects them', () => {
    expect(flagProblem({ path: 'tuning.gossip.intervalMs', message: 'm' }).flag).toBe('-memberlist.gossip-interval')
    expect(flagProblem({ path: 'label', message: 'm' }).flag).toBe('-memberlist.cluster-label')
    expect(flagProblem({ path: 'join[0]', message: 'm' }).flag).toBe('-memberlist.join')
  })
})

describe('configuration errors', () => {
  it('are all reported, one line each, with the name of the flag', () => {
    const found = problems(
      '-profile=consul',
      '-memberlist.bind-addr=somewhere',
      '-memberlist.bind-port=70000',
      '-memberlist.advertise-addr=me',
      `-memberlist.cluster-label=${'é'.repeat(128)}`,
      '-memberlist.nodename=a/b',
      '-memberlist.gossip-interval=fast',
      '-memberlist.compression-algorithm=zstd',
      '-server.http-listen-address=example.com:80',
      '-server.allowed-hosts=http://x',
      '-server.api-token-file=/nowhere/at/all',
      '-log.level=loud',
      '-memberlist.bindport=1',
    )
    expect(found.map((problem) => problem.flag).sort()).toEqual(
      [
        '-profile',
        '-memberlist.bind-addr',
        '-memberlist.bind-port',
        '-memberlist.advertise-addr',
        '-memberlist.cluster-label',
        '-memberlist.nodename',
        '-memberlist.gossip-interval',
        '-memberlist.compression-algorithm',
        '-server.http-listen-address',
        '-server.allowed-hosts',
        '-server.api-token-file',
        '-log.level',
        '-memberlist.bindport',
      ].sort(),
    )
    const lines = problemLines(found).split('\n')
    expect(lines).toHaveLength(found.length + 1)
    expect(lines[0]).toMatch(/^-\S+: \S/)
  })

  it.each(['join_members', 'join-members', 'joinmembers'])(
    'suggest the right flag when the file key %s is used as a flag',
    (key) => {
      // This profile ignores unknown flags, so the member would otherwise start without seeds.
      expect(problems('-profile=mimir', `-memberlist.${key}=a`)).toEqual([
        { flag: `-memberlist.${key}`, message: expect.stringContaining('did you mean -memberlist.join?') },
      ])
    },
  )

  it('suggest the mimir profile for Loki and Tempo', () => {
    expect(problems('-profile=loki')).toEqual([{ flag: '-profile', message: expect.stringContaining('mimir') }])
  })

  it('include seeds that can never be resolved', () => {
    expect(problems('-memberlist.join=a:1,b:99999,http://c', '-memberlist.rejoin-seed-nodes=dns+d')).toEqual([
      {
        flag: '-memberlist.join',
        message: expect.stringMatching(/^b:99999: .* port .*; http:\/\/c: .* not a valid host/),
      },
      { flag: '-memberlist.rejoin-seed-nodes', message: expect.stringMatching(/^dns\+d: .* needs a port/) },
    ])
  })

  it('do not occur for several bind addresses', () => {
    expect(options('-memberlist.bind-addr=127.0.0.1,::1', '-memberlist.bind-addr=::2').bindAddress).toEqual([
      '127.0.0.1',
      '::1',
      '::2',
    ])
    expect(problems('-memberlist.bind-addr=127.0.0.1,x')).toMatchObject([{ flag: '-memberlist.bind-addr' }])
  })

  it('reject unusable advertise addresses and suggest a fix', () => {
    for (const flag of ['-memberlist.advertise-addr', '-ring.instance-addr']) {
      for (const address of ['0.0.0.0', '::'])
        expect(problems(`${flag}=${address}`)).toMatchObject([{ flag, message: expect.stringContaining('omit it') }])
      expect(problems(`${flag}=[::1]`)).toMatchObject([{ flag, message: expect.stringMatching(/; write ::1$/) }])
    }
    expect(problems('-memberlist.bind-addr=[::]')).toMatchObject([{ message: expect.stringMatching(/; write ::$/) }])
  })

  it('do not occur for a host name as the address of a ring instance', () => {
    for (const host of ['localhost', 'ingester-0.ingester.mimir.svc.cluster.local.', '3f2a_b', '::1', '10.0.0.1'])
      expect(() => options('-ring.key=ring', `-ring.instance-addr=${host}`)).not.toThrow()
    for (const host of ['ingester:9095', 'http://ingester', '10.0.0.256', 'a..b', 'a b', 'a'.repeat(64)])
      expect(problems(`-ring.instance-addr=${host}`)).toMatchObject([{ message: expect.stringContaining('host name') }])
  })

  it('include an advertised network that matches nothing, but not one that selects an address', () => {
    const flag = '-memberlist.advertise-addr'
    expect(options(`${flag}=127.0.0.1/32`).advertiseAddress).toBe('127.0.0.1/32')
    expect(problems(`${flag}=240.0.0.0/24`)).toMatchObject([{ flag, message: expect.stringContaining('no address') }])
    expect(problems('-ring.instance-addr=127.0.0.1/32')).toHaveLength(1)
  })

  it('do not occur without a bind address, which the node then selects', () => {
    expect(options()).not.toHaveProperty('bindAddress')
    expect(options('-memberlist.bind-addr=0.0.0.0').bindAddress).toEqual(['0.0.0.0'])
  })
})

describe('the API token', () => {
  const file = (content: string) => {
    const path = join(scratch, `token-${content.length}`)
    writeFileSync(path, content)
    return path
  }

  it('is read from its file without the line end', () => {
    expect(config(`-server.api-token-file=${file('s3cret\n')}`).apiToken).toBe('s3cret')
    expect(config().apiToken).toBeUndefined()
  })

  it.each(['', '\n', 'two words', 'x'.repeat(5000)])('is refused when the file holds %j', (content) => {
    const [problem] = problems(`-server.api-token-file=${file(content)}`)
    expect(problem?.flag).toBe('-server.api-token-file')
    if (content.trim() !== '') expect(problem?.message).not.toContain(content)
  })
})

describe('-help and -version', () => {
  it.each(['-help', '--help', '-h'])('%s takes precedence over invalid flags', (argument) => {
    const request = parseConfig(['-nonsense', argument])
    expect(request.kind).toBe('help')
  })

  it('-version takes precedence over invalid flags', () => {
    expect(parseConfig(['-version', '-nonsense']).kind).toBe('version')
    expect(parseConfig(['-version=false']).kind).toBe('run')
  })

  it('-help has a line for each flag', () => {
    const request = parseConfig(['-help'])
    if (request.kind !== 'help') throw new Error(request.kind)
    for (const name of ['memberlist.join', 'server.http-listen-port', 'log.format', 'kv.allow-foreign-codecs'])
      expect(request.text).toContain(`\n  -${name}`)
  })
})

it.each(['s3cret', 'eyJhs3cret.eyJz.sig', 'a/s3cret+b==', 's3cret'.repeat(100)])(
  'does not repeat a token that is given in place of its file: %#',
  (token) => {
    const [problem] = problems(`-server.api-token-file=${token}`)
    expect(problem?.message).toMatch(/^no such file/)
    expect(problem?.message).not.toContain('s3cret')
  },
)
