// Invalid options are rejected together, each with its path and the allowed values. A table lists invalid values for
// every option, which are tried one at a time and then all in one call.
import { Keyring } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { Memberlist } from '../src/api/memberlist.ts'
import { checkOptions, MemberlistConfigError, type MemberlistOptions } from '../src/options/options.ts'
import { nodeSystem } from '../src/options/system.ts'
import { faithful, improved } from '../src/types/policy.ts'
import { lan, local, mimir, type Tuning, wan } from '../src/types/tuning.ts'

const NOT_NUMBERS = [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, '5', null, {}, true]
const NOT_COUNTS = [...NOT_NUMBERS, 1.5]
const NOT_OBJECTS = [null, 7, 'text', [], true]

/** Each tuning path with values that are invalid for it. */
const badTuning: readonly [path: string, values: readonly unknown[]][] = [
  ['probe.intervalMs', [...NOT_NUMBERS, -1]],
  ['probe.timeoutMs', [...NOT_NUMBERS, -1, 0, 0.5, 1000, 1001]],
  ['probe.indirectChecks', [...NOT_COUNTS, -1]],
  ['probe.streamFallback', ['yes', 1, null]],
  ['probe.awarenessMaxMultiplier', [...NOT_COUNTS, 0, -8]],
  ['suspicion.multiplier', [...NOT_COUNTS, 0]],
  ['suspicion.maxTimeoutMultiplier', [...NOT_NUMBERS, 0, 0.9]],
  ['gossip.intervalMs', [...NOT_NUMBERS, -200]],
  ['gossip.nodes', [...NOT_COUNTS, -1]],
  ['gossip.toTheDeadMs', [...NOT_NUMBERS, -1]],
  ['gossip.retransmitMultiplier', [...NOT_COUNTS, 0]],
  ['gossip.userShare', [...NOT_NUMBERS, -0.1, 1.1]],
  ['pushPull.intervalMs', [...NOT_NUMBERS, -1]],
  ['pushPull.nodes', [...NOT_COUNTS, 0]],
  ['rejoin.intervalMs', [...NOT_NUMBERS, -1]],
  ['rejoin.forgetAfterMs', [...NOT_NUMBERS, -1, 29_999]],
  ['streamTimeoutMs', [...NOT_NUMBERS, 0, -1]],
  ['deadNodeReclaimMs', [...NOT_NUMBERS, -1]],
  ...(['probe', 'suspicion', 'gossip', 'pushPull', 'rejoin'] as const).map(
    (group) => [group, NOT_OBJECTS] as [string, unknown[]],
  ),
]

const transport = { listen() {}, packetBudgetBytes: 1400 }
const badOptions: readonly [option: string, values: readonly unknown[], path?: string][] = [
  ['name', ['', 'a/b', 'half an emoji \ud83d', 'n'.repeat(256), 'ü'.repeat(128), null, 7, {}]],
  ['label', ['l'.repeat(256), 'ü'.repeat(128), 7, null, {}]],
  ['meta', [new Uint8Array(513), 'zone', null, [1]]],
  ['transport', [undefined, null, {}, { listen: 1 }, 7]],
  ...[511, 0, -1, Number.NaN, Number.POSITIVE_INFINITY, undefined].map(
    (packetBudgetBytes) =>
      ['transport', [{ ...transport, packetBudgetBytes }], 'transport.packetBudgetBytes'] as [
        string,
        unknown[],
        string,
      ],
  ),
  ['labelMode', ['loose', 1, null]],
  ['compression', ['zip', null, true]],
  ['streamCompression', ['never', null]],
  ['protocolVersion', [0, 6, 2.5, '2', Number.NaN, null]],
  ['maxDecompressedBytes', [0, -1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, '1', null]],
  ['initialIncarnation', [0, -1, 1.5, 2 ** 32 - 2, 2 ** 32, Number.NaN, '1', null]],
  ['incarnationStore', [null, 7, []]],
  ['incarnationStore', [{ save() {} }], 'incarnationStore.load'],
  ['incarnationStore', [{ load() {}, save: 1 }], 'incarnationStore.save'],
  ['allowedCidrs', ['10.0.0.0/8', null, {}]],
  ['allowedCidrs', [['10.0.0.0/33'], ['anywhere'], [''], [7], [null]], 'allowedCidrs[0]'],
  ['delegateProtocol', [...NOT_OBJECTS, { min: 3, max: 5, current: 2 }, { min: 3, max: 2, current: 2 }]],
  ...(['min', 'max', 'current'] as const).map(
    (each) =>
      [
        'delegateProtocol',
        [-1, 256, 1.5, '1', undefined].map((value) => ({ min: 0, max: 255, current: 9, [each]: value })),
        `delegateProtocol.${each}`,
      ] as [string, unknown[], string],
  ),
  ['encryption', NOT_OBJECTS],
  ['encryption', [{}, { keyring: null }, { keyring: [] }], 'encryption.keyring'],
  ['encryption', [{ keyring: new Keyring(), verifyIncomming: false }], 'encryption.verifyIncomming'],
  ['encryption', [{ keyring: new Keyring(), verifyIncoming: 'no' }], 'encryption.verifyIncoming'],
  ['encryption', [{ keyring: new Keyring(), verifyOutgoing: null }], 'encryption.verifyOutgoing'],
  ['mapsAddress', ['no', 1, null]],
  ['routing', NOT_OBJECTS],
  ['routing', [{}], 'routing.choose'],
  ['system', NOT_OBJECTS],
  ['system', [{ ...nodeSystem(), arm: 1 }], 'system.arm'],
  ['system', [{ ...nodeSystem(), resolver: undefined }], 'system.resolver'],
  ['tuning', [{ ...lan, deadNodeReclaim: 5 }], 'tuning.deadNodeReclaim'],
  ['tuning', [{ ...lan, probe: { ...lan.probe, timeoutMillis: 5 } }], 'tuning.probe.timeoutMillis'],
  ['policy', NOT_OBJECTS],
  ['policy', [{ echo: true }], 'policy.echo'],
  ['policy', [{ echoAccusations: 1 }, { echoAccusations: null }], 'policy.echoAccusations'],
  ['logger', [null, 'console', []]],
  ['logger', [{ ...console, warn: undefined }], 'logger.warn'],
  ['tuning', NOT_OBJECTS],
]

const sound: MemberlistOptions = { name: 'a', transport: transport as never }

function problemsOf(options: unknown): MemberlistConfigError['problems'] {
  try {
    new Memberlist(options as MemberlistOptions)
    return []
  } catch (error) {
    // Any other error type would mean that validation crashed on invalid input.
    expect(error).toBeInstanceOf(MemberlistConfigError)
    const { code, problems, message } = error as MemberlistConfigError
    expect(code).toBe('CONFIG_INVALID')
    for (const problem of problems) expect(message).toContain(`${problem.path}: ${problem.message}`)
    return problems
  }
}

/** Returns a tuning with the value at `path` replaced. */
function withValue(path: string, value: unknown): unknown {
  const [group, name] = path.split('.') as [keyof Tuning, string | undefined]
  return { ...lan, [group]: name === undefined ? value : { ...(lan[group] as object), [name]: value } }
}

describe('an option', () => {
  it.each([
    ...badTuning.map(([path, values]) => [
      `tuning.${path}`,
      values.map((value) => ({ tuning: withValue(path, value) })),
    ]),
    ...badOptions.map(([option, values, path]) => [path ?? option, values.map((value) => ({ [option]: value }))]),
  ] as [string, object[]][])('%s with an invalid value is reported under its own path only', (path, bad) => {
    for (const options of bad) {
      const problems = problemsOf({ ...sound, ...options })
      expect({ options, paths: problems.map((problem) => problem.path) }).toEqual({ options, paths: [path] })
    }
  })

  it('object that is missing or of the wrong type is rejected with a code', () => {
    for (const options of [undefined, null, 7, [], 'name'])
      expect(problemsOf(options).map(({ path }) => path)).toEqual(['options'])
    expect(problemsOf({}).map(({ path }) => path)).toEqual(['transport'])
  })
})

describe('option problems', () => {
  it('are reported together, for every option at once', () => {
    const tuning: Record<string, Record<string, unknown>> = {}
    for (const [path, values] of badTuning) {
      const [group, name] = path.split('.') as [string, string | undefined]
      if (name === undefined) continue
      tuning[group] = { ...tuning[group], [name]: values[0] }
    }
    const everything = {
      name: 'x/y',
      label: 'l'.repeat(256),
      meta: new Uint8Array(513),
      transport: {},
      labelMode: 'loose',
      compression: 'zip',
      streamCompression: 'never',
      protocolVersion: 6,
      maxDecompressedBytes: 0,
      initialIncarnation: 0,
      incarnationStore: { load: 1, save: 2 },
      allowedCidrs: ['10.0.0.0/8', 'anywhere', '::/129'],
      delegateProtocol: { min: 3, max: 5, current: 2 },
      encryption: {},
      policy: { echo: true, earlyNacks: 'no' },
      logger: {},
      tuning: { ...tuning, streamTimeoutMs: 0, deadNodeReclaimMs: -1 },
    }
    const expected = [
      ...['name', 'label', 'meta', 'transport', 'labelMode', 'compression', 'streamCompression', 'protocolVersion'],
      ...['maxDecompressedBytes', 'initialIncarnation', 'incarnationStore.load', 'incarnationStore.save'],
      ...['allowedCidrs[1]', 'allowedCidrs[2]', 'delegateProtocol', 'encryption.keyring'],
      ...['policy.echo', 'policy.earlyNacks', 'logger.debug', 'logger.info', 'logger.warn', 'logger.error'],
      ...badTuning.flatMap(([path]) => (path.includes('.') || path.endsWith('Ms') ? [`tuning.${path}`] : [])),
    ]
    expect(
      problemsOf(everything)
        .map(({ path }) => path)
        .sort(),
    ).toEqual(expected.sort())
  })

  it('state the allowed values, and never include binary content', () => {
    const said = Object.fromEntries(
      problemsOf({
        ...sound,
        name: 'n'.repeat(300),
        meta: new Uint8Array(600).fill(65),
        tuning: { ...lan, probe: { ...lan.probe, intervalMs: 400, timeoutMs: 500 } },
      }).map(({ path, message }) => [path, message]),
    )
    expect(said).toEqual({
      name: 'must have 1 to 255 bytes, not 300',
      meta: 'must have at most 512 bytes, not 600',
      'tuning.probe.timeoutMs': 'must be below probe.intervalMs (400), not 500',
    })
  })
})

describe('valid options', () => {
  it('include every preset under both policies, and the limits of every range', () => {
    for (const tuning of [lan, wan, local, mimir])
      for (const policy of [improved, faithful, {}]) expect(problemsOf({ ...sound, tuning, policy })).toEqual([])
    const off: Tuning = {
      probe: { intervalMs: 0, timeoutMs: 1, indirectChecks: 0, streamFallback: false, awarenessMaxMultiplier: 1 },
      suspicion: { multiplier: 1, maxTimeoutMultiplier: 1 },
      gossip: { intervalMs: 0, nodes: 0, toTheDeadMs: 0, retransmitMultiplier: 1, userShare: 0 },
      pushPull: { intervalMs: 0, nodes: 1 },
      rejoin: { intervalMs: 0, forgetAfterMs: 0 },
      streamTimeoutMs: 1,
      deadNodeReclaimMs: 0,
    }
    const options = { ...sound, label: '', meta: new Uint8Array(512), initialIncarnation: 2 ** 32 - 3, tuning: off }
    expect(problemsOf(options)).toEqual([])
    expect(problemsOf({ ...sound, delegateProtocol: { min: 0, max: 255, current: 255 } })).toEqual([])
    expect(problemsOf({ ...sound, name: 'ü'.repeat(127), label: 'l'.repeat(255) })).toEqual([])
  })

  it('include a probe interval of at least 10 ms, or 0', () => {
    const check = (intervalMs: number) => () =>
      checkOptions({ ...sound, tuning: { ...lan, probe: { ...lan.probe, intervalMs, timeoutMs: 3 } } })
    expect(check(9)).toThrow('tuning.probe.intervalMs: must be 0 or at least 10 milliseconds')
    for (const intervalMs of [0, 10]) expect(check(intervalMs)).not.toThrow()
  })
})
