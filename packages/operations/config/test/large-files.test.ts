// Goal: a large runtime file is read in steps with the same result as a small one, and a file beyond a limit is refused
// while it is read.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { parse } from 'yaml'
import { parseConfig, problemLines } from '../src/config.ts'
import { readMultiSwitch, watchMultiSwitch } from '../src/runtime-config.ts'
import { readYaml, readYamlInSteps } from '../src/yaml.ts'
import { finish } from '../src/yaml-scan.ts'

const folder = mkdtempSync(join(tmpdir(), 'hearsay-large-files-'))
afterAll(() => rmSync(folder, { recursive: true }))

let fileCount = 0
function fileWith(text: string): string {
  const file = join(folder, `${fileCount++}.yaml`)
  writeFileSync(file, text)
  return file
}

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('')
const TENANTS = 1500
/** Returns the tenants' limits. `middle` replaces the tenant on line 1402. */
const overrides = (middle = '  middle: {}'): string =>
  `overrides:\n${lines(TENANTS, (at) => (at === 700 ? middle : `  t${at}:\n    rate: ${at} # limit`))}`
const toEtcd = 'multi_kv_config: {primary: etcd}\n'
const json = JSON.stringify(parse(overrides() + toEtcd), null, 2)

describe('a runtime file with many tenants', () => {
  it.each([
    ['after the tenants', overrides() + toEtcd],
    ['before the tenants', toEtcd + overrides()],
    ['in JSON', json],
    ['after a directive', `%TAG !e! tag:example.com,2000:\n---\n${overrides('  middle: !e!limits {}')}${toEtcd}`],
    ["through a tenant's anchor", `${overrides('  middle: &m {primary: etcd}')}multi_kv_config: *m`],
    ['through an anchor on all tenants', `${overrides(`  ${toEtcd}`).replace(':', ': &all')}<<: *all`],
    ['through a merge key', overrides(`  ${toEtcd}`).replace('overrides', '<<')],
    ["beside a tenant's alias", `usual: &usual {rate: 1}\n${overrides('  middle: *usual')}${toEtcd}`],
    ['beside a list that only Go accepts', overrides('  middle: [\na,\nb]') + toEtcd],
  ])('has its switch read %s', (_, text) => {
    expect(readMultiSwitch([fileWith(text)])).toEqual({ primary: 'etcd' })
  })

  it.each([
    [':1402: t5 appears twice', overrides('  t5: {}')],
    ['t0 appears twice', overrides('  t0: {}')],
    ['t1499 appears twice', overrides('  t1499: {}')],
    [':1402: a appears twice', overrides('  middle: {a: 1, a: 2}')],
    [':1402: there is no anchor &m', overrides('  middle: *m')],
    [':1402: is not YAML', overrides('  middle: "a" b')],
    ['t5 appears twice', json.replace('"middle"', '"t5"')],
    ['is not YAML', json.replace('"middle": {},', '"middle": {}')],
    ['is not YAML', json.replace('"middle": {},', '"middle": {},,')],
  ])('is refused for a fault among them: %s (%#)', (message, text) => {
    expect(() => readMultiSwitch([fileWith(text)])).toThrow(message)
  })

  it.each([
    ['YAML', overrides()],
    ['JSON', json],
  ])('keeps only the last tenants of %s in memory', (_, text) => {
    const { root } = finish(readYamlInSteps(text, () => true))
    const tenants = root.kind === 'block' ? root.entries()[0]!.value : undefined
    expect(tenants?.kind === 'block' && tenants.entries().length).toBeLessThan(TENANTS / 3)
  })

  it('is read in several turns of the event loop after a change', async () => {
    const file = fileWith('')
    const log = { debug() {}, info() {}, warn: vi.fn(), error() {} }
    const timers = vi.spyOn(globalThis, 'setTimeout')
    onTestFinished(() => timers.mockRestore())
    const applied = new Promise((resolve) =>
      onTestFinished(watchMultiSwitch([file], ({ primary }) => primary && resolve(primary), log)),
    )
    // The watcher takes its first sample asynchronously, so a single write could precede it.
    const writing = setInterval(() => writeFileSync(file, overrides() + toEtcd), 100)
    onTestFinished(() => clearInterval(writing))
    expect(await applied).toBe('etcd')
    expect(timers.mock.calls.filter(([, delayMs]) => delayMs === 0).length).toBeGreaterThanOrEqual(3)
    expect(log.warn).not.toHaveBeenCalled()
  })
})

describe('a file with long values', () => {
  const read = (text: string) => readMultiSwitch([fileWith(text + toEtcd)])
  const block = (length: number) => `|\n${'      certificate line\n'.repeat(length / 23)}`

  it.each([
    ['in double quotes', `"${'abcd'.repeat(3_000_000)}"\n`],
    ['in single quotes', `'${'ab'.repeat(600_000)}'\n`],
    ['without quotes', `${'ab'.repeat(600_000)}\n`],
    ['in a block', block(1_200_000)],
  ])('is refused within the first step for one value %s', (_, value) => {
    const step = readYamlInSteps(`overrides:\n  t:\n    x: ${value}`, () => true).next()
    expect(step.value?.problems).toEqual([
      { line: expect.any(Number), message: expect.stringContaining('MAX_YAML_VALUE_LENGTH') },
    ])
  })

  it('may hold a certificate bundle of 1 MB', () => {
    expect(read(`overrides:\n  t:\n    x: ${block(1_000_000)}`)).toEqual({ primary: 'etcd' })
  })

  it('is refused if the values that stay in memory are too long together', () => {
    expect(() => read(lines(15, (at) => `x${at}: "${'a'.repeat(1_000_000)}"`))).toThrow('MAX_YAML_LENGTH')
  })

  it("is read with a pause after each tenant's long value, however long they are together", () => {
    const text = `overrides:\n${lines(50, (at) => `  t${at}: '${'a'.repeat(100_000)}'`)}`
    expect(read(text)).toEqual({ primary: 'etcd' })
    expect([...readYamlInSteps(text, () => true)].length).toBeGreaterThanOrEqual(50)
  })
})

describe('a configuration file', () => {
  function problemsOf(text: string): string {
    const request = parseConfig([`-config.file=${fileWith(text)}`], {})
    return request.kind === 'invalid' ? problemLines(request.problems) : ''
  }

  it.each(['[', '{a: ', '- '])('is refused within the first step if it has 2 MB of "%s"', (opening) => {
    const step = readYamlInSteps(opening.repeat(2_000_000 / opening.length)).next()
    expect(step.value?.problems).toEqual([{ line: 1, message: expect.stringContaining('MAX_YAML_DEPTH') }])
  })

  it('may be nested 64 levels deep', () => {
    const nested = (depth: number) => readYaml(`${'['.repeat(depth)}a${']'.repeat(depth)}`).problems.length
    expect([nested(64), nested(65)]).toEqual([0, 1])
  })

  it('has the start of a misplaced name of 1 MB reported', () => {
    const problems = problemsOf(`memberlist:\n  ? ${'x'.repeat(1_000_000)}\n  : 1\n`)
    expect(problems).toMatch(/memberlist\.x+…: no such key/)
    expect(problems.length).toBeLessThan(1000)
  })

  it('is read although its aliases repeat a value a billion times', () => {
    const level = (name: string, value: string) => `x-${name}: &${name}\n${lines(1000, (at) => `  k${at}: ${value}`)}`
    const text = `${level('a', '1') + level('b', '*a') + level('c', '*b')}memberlist: {bind_port: none}`
    expect(problemsOf(text)).toContain('memberlist.bind_port')
  })
})
