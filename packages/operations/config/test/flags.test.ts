// Tests that flags and durations are parsed as in Go, and that all errors are reported at once.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readArguments, resolveFlags } from '../src/config.ts'
import { type Flag, helpText } from '../src/flags/flag.ts'
import {
  bool,
  delegateProtocol,
  duration,
  formatDuration,
  integer,
  type Kind,
  list,
  oneOf,
  parseDuration,
  port,
  text,
} from '../src/flags/kinds.ts'

const flag = <T>(kind: Kind<T>, initial: NoInfer<T>): Flag<T> => ({
  kind,
  group: 'Group',
  default: initial,
  help: 'Help',
})
const table = {
  name: flag(text, 'nobody'),
  'a.on': flag(bool, false),
  'a.count': flag(integer(1, 10), 3),
  'a.port': flag(port, 80),
  'a.wait': flag(duration, 1000),
  'a.colour': flag<'red' | 'blue'>(oneOf('red', 'blue'), 'red'),
  'a.join': flag(list, []),
  'a.versions': flag(delegateProtocol, { min: 0, max: 0, current: 0 }),
}

const read = (...argv: string[]) => {
  const parsed = readArguments(table, argv)
  const resolved = resolveFlags(table, [parsed.assignments], 'lan')
  return { ...resolved, problems: [...parsed.problems, ...resolved.problems] }
}

describe('a flag', () => {
  it.each([
    [['-name=x'], 'x'],
    [['--name=x'], 'x'],
    [['-name', 'x'], 'x'],
    [['--name', 'x'], 'x'],
    [['-name='], ''],
    [['-name', ''], ''],
    [['-name=a=b'], 'a=b'],
    // As in Go, the next argument is the value even if it looks like a flag.
    [['-name', '-x'], '-x'],
    [['-name=one', '-name=two'], 'two'],
  ])('given as %j is %j', (argv, value) => {
    const { values, problems, given } = read(...argv)
    expect([values.name, problems, given.has('name')]).toEqual([value, [], true])
  })

  it('that was not given has its default', () => {
    const { values, given } = read()
    expect([values.name, values['a.wait'], given.size]).toEqual(['nobody', 1000, 0])
  })
})

describe('a boolean', () => {
  it.each([
    [['-a.on'], true],
    [['--a.on'], true],
    [['-a.on=true'], true],
    [['-a.on=T'], true],
    [['-a.on=1'], true],
    [['-a.on=false'], false],
    [['-a.on=F'], false],
    [['-a.on=0'], false],
    [['-a.on', '-a.on=false'], false],
  ])('given as %j is %j', (argv, value) => {
    expect(read(...argv)).toMatchObject({ values: { 'a.on': value }, problems: [] })
  })

  it('does not consume the next argument, as in Go', () => {
    expect(read('-a.on', 'false').problems).toEqual([
      { flag: 'false', message: expect.stringMatching(/^unexpected argument; .* -a\.on=false$/) },
    ])
  })
})

describe('a list', () => {
  it('accepts repeated flags and comma-separated values', () => {
    expect(read('-a.join=a:1', '-a.join', 'b:2, c:3,').values['a.join']).toEqual(['a:1', 'b:2', 'c:3'])
  })
})

describe('flag values', () => {
  it.each([
    ['a.count', '10', 10],
    ['a.count', '0xa', 10],
    ['a.port', '0', 0],
    ['a.port', '65535', 65535],
    ['a.wait', '1m30s', 90_000],
    ['a.colour', 'blue', 'blue'],
    ['a.versions', '2,5,5', { min: 2, max: 5, current: 5 }],
  ])('-%s=%s is parsed', (name, given, value) => {
    expect(read(`-${name}=${given}`)).toMatchObject({ values: { [name]: value }, problems: [] })
  })

  it.each([
    ['a.count', '0'],
    ['a.count', '11'],
    ['a.count', '1.5'],
    ['a.count', ''],
    ['a.port', '65536'],
    ['a.port', '-1'],
    ['a.wait', '30'],
    ['a.wait', '-1s'],
    ['a.wait', '1 s'],
    ['a.wait', ''],
    ['a.colour', 'green'],
    ['a.on', 'yes'],
    ['a.versions', '5,2,3'],
    ['a.versions', '0,256,0'],
    ['a.versions', '1,2'],
  ])('-%s=%s is rejected with the flag name, and the default is kept', (name, given) => {
    const { problems, values } = read(`-${name}=${given}`)
    expect(problems).toHaveLength(1)
    expect(problems[0]!.flag).toBe(`-${name}`)
    expect(problems[0]!.message).toContain(JSON.stringify(given))
    expect(values).toEqual(read().values)
  })

  it('a duration without a unit is rejected with a suggested fix', () => {
    expect(read('-a.wait=30').problems[0]!.message).toContain('30s')
  })
})

describe('command-line errors', () => {
  it('are all reported at once', () => {
    const { problems } = read('-nmae=x', '-a.count=99', 'stray', '-a.wait=soon', '--', '-name')
    expect(problems.map((problem) => problem.flag).sort()).toEqual(
      ['-nmae', '-a.count', 'stray', '-a.wait', '--', '-name'].sort(),
    )
  })

  it('do not include the value of an unknown flag', () => {
    expect(read('-unknown', 'value', '-name=x')).toMatchObject({
      values: { name: 'x' },
      problems: [{ flag: '-unknown' }],
    })
  })

  it.each([
    ['-nmae=x', '-name'],
    ['-count=3', '-a.count'],
    ['-a.cuont=3', '-a.count'],
    ['-a_on', '-a.on'],
  ])('for %s suggest %s', (argument, meant) => {
    expect(read(argument).problems[0]!.message).toContain(`did you mean ${meant}?`)
  })

  it('in short names are reported without a suggestion', () => {
    const { problems } = readArguments({ h: table['a.on'] }, ['-x', '-abc'])
    expect(problems.map(({ message }) => message)).toEqual(Array(2).fill('no such flag; -help lists all of them'))
  })

  it('include flags named like properties of Object.prototype', () => {
    for (const name of ['constructor', '__proto__', 'toString'])
      expect(read(`-${name}=x`).problems).toMatchObject([{ flag: `-${name}` }])
  })
})

describe('durations', () => {
  it.each([
    ['200ms', 200],
    ['1m30s', 90_000],
    ['1.5h', 5_400_000],
    ['.5s', 500],
    ['1h0m0.25s', 3_600_250],
    ['250us', 0.25],
    ['250µs', 0.25],
    ['-2s', -2000],
    ['0', 0],
    ['+1s', 1000],
  ])('%s is %s ms', (given, durationMs) => {
    expect(parseDuration(given)).toBeCloseTo(durationMs, 9)
  })

  it.each(['', '1', 's', '1d', '1s1', '--1s', '1 s', 'NaN', '.s', '1e3s', '9999999h'])(
    '%j is not a duration',
    (given) => {
      expect(parseDuration(given)).toBeUndefined()
    },
  )

  it('are formatted so that they can be parsed again', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 10 ** 9 }), (durationMs) => {
        expect(parseDuration(formatDuration(durationMs))).toBeCloseTo(durationMs, 6)
      }),
    )
    expect([90_000, 200, 0, 3_600_000, 1500].map(formatDuration)).toEqual(['1m30s', '200ms', '0s', '1h0m0s', '1.5s'])
  })
})

describe('the help', () => {
  it('names every flag with kind and default, by group', () => {
    const help = helpText(
      {
        ...table,
        mode: { ...flag(text, ''), default: (profile: string) => profile, group: 'Other' },
      },
      ['lan', 'wan'],
      'Intro.',
    )
    expect(help).toMatch(/^Intro\.\n\nGroup\n {2}-name <text>\n {8}Help \(default nobody\)\.\n/)
    expect(help).toContain('  -a.on\n        Help (default false).\n')
    expect(help).toContain('  -a.wait <duration>\n        Help (default 1s).\n')
    expect(help).toContain('Other\n  -mode <text>\n        Help (default lan under lan; wan under wan).\n')
  })
})
