// Tests that a configuration file never starts an isolated member silently: it is either read as intended or causes a
// warning.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of files are written so
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-warnings-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

function fileFlag(content: string | Uint8Array): string {
  const path = join(scratch, 'x.yaml')
  writeFileSync(path, content)
  return `-config.file=${path}`
}

async function check(content: string | Uint8Array, ...flags: string[]) {
  const io = Object.assign(new FakeIo(), {
    environment: { EMPTY: '', HEARSAY_MEMBERLIST_ENCRYPTION_KEY: Buffer.alloc(16).toString('base64') },
  })
  const status = await main([fileFlag(content), '-config.check', ...flags], io)
  return { status, out: io.out, err: io.err.replaceAll(`${scratch}${sep}`, '') }
}

/** The log of a member that starts and is stopped. */
async function run(content: string): Promise<readonly string[]> {
  const io = new FakeIo()
  const free = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const done = main([fileFlag(content), '-log.level=warn', ...free], io)
  await Promise.race([done, io.until(({ out }) => out !== '')])
  io.signals.emit('SIGTERM')
  expect(await done).toBe(0)
  return io.logLines
}

const usual = '# prod\nmemberlist:\n  cluster_label: prod\n  join_members:\n    - 127.0.0.1:1\n'
const whitespace = /^x\.yaml:\d: contains a no-break space .*\(HEARSAY_CONFIG_WHITESPACE\)\n$/

it.each([
  ['CR as its line end', usual.replaceAll('\n', '\r'), /^$/],
  ['Unicode line separators', usual.replaceAll('\n', '\u2028'), /^$/],
  ['a no-break space before a comment', usual.replace('label: prod', 'label: prod\u00a0# ours'), whitespace],
  ['marks of text direction', usual.replace(/^(?=.)/gm, '\u200e'), whitespace],
  ['no-break spaces as indentation', usual.replace(/^ +/gm, (spaces) => '\u00a0'.repeat(spaces.length)), whitespace],
  ['no-break spaces everywhere', usual.replaceAll(' ', '\u00a0'), whitespace],
  ['no-break spaces at the ends of lines', usual.replaceAll('\n', '\u00a0\r\n'), whitespace],
  ['a byte order mark in the middle', usual.replace('memberlist', '\ufeffmemberlist'), whitespace],
])('a file with %s keeps its label and seeds', async (_, content, warning) => {
  const { status, out, err } = await check(content)
  expect(out).toMatch(/cluster_label: prod # line 3\n/)
  expect(out).toMatch(/join_members: \[127\.0\.0\.1:1\] # line 4\n/)
  expect(err).toMatch(warning)
  expect(status).toBe(0)
})

it('a no-break space within a configuration value is preserved', async () => {
  expect(await check('memberlist:\n  cluster_label: "a:\u00a0b"\n')).toMatchObject({
    out: expect.stringContaining('a:\u00a0b'),
    err: '',
  })
})

it.each(['', '\n \n', '# nothing yet\n', '---\n', '{}', 'null', 'memberlist:\n  # join_members: [a]\n'])(
  'the configuration file %j causes a warning that it sets nothing',
  async (content) => {
    const err = expect.stringMatching(/^x\.yaml sets nothing.*\(HEARSAY_CONFIG_EMPTY\)\n$/)
    expect(await check(content)).toMatchObject({ status: 0, err })
  },
)

it('an empty file starts a member, with a warning', async () => {
  expect(await run('')).toEqual([expect.stringMatching(/sets nothing.*code=HEARSAY_CONFIG_EMPTY$/)])
})

it.each([
  [' ${EMPTY}', 'no value for EMPTY'],
  [' [$EMPTY]', 'no value for EMPTY'],
  [' "${EMPTY}"', 'no value for EMPTY'],
  ['\n    - ${EMPTY}', 'no value for EMPTY'],
  ['\n    ${EMPTY}', 'has no value'],
  ['\n    - a\n    - dns+a${EMPTY}.svc:7946', 'no value for EMPTY'],
  ['', 'has no value'],
])('join_members:%j causes a warning', async (value, cause) => {
  const { status, err } = await check(`memberlist:\n  join_members:${value}\n  bind_port: 1\n`, '-config.expand-env')
  expect(err).toMatch(new RegExp(`^x.yaml:2: memberlist.join_members: .*${cause}.*HEARSAY_CONFIG_SEEDS_MISSING`))
  expect(status).toBe(0)
})

it('an unexpanded variable in the seeds is refused with its remedy', async () => {
  const { status, err } = await check('memberlist:\n  join_members: $SEEDS\n')
  expect(err).toMatch(/^x.yaml:2: .*contains a variable; set -config.expand-env=true/)
  expect(status).not.toBe(0)
})

it.each([
  ['an empty list', 'memberlist:\n  join_members: []\n', []],
  ['a variable in the next setting', 'memberlist:\n  join_members:\n    - a\n  node_name: n$UNSET\n', []],
  ['a variable in a comment', 'memberlist:\n  join_members:\n    - a\n    # - $UNSET\n    - b # was $UNSET\n', []],
  ['a list that a flag replaces', 'memberlist:\n  join_members:\n', ['-memberlist.join=a']],
])('%s causes no configuration warning', async (_, content, flags) => {
  expect(await check(content, '-config.expand-env', ...flags)).toMatchObject({ status: 0, err: '' })
})

it('blocks that configure rings are not reported as ignored', async () => {
  const content = 'common: {replication_factor: 2}\ningester: {ring: {heartbeat_timeout: 2m}}\nquerier: {timeout: 1m}\n'
  expect((await check(content, '-profile=mimir')).err).toBe('these settings have no effect here: querier\n')
})
