// Tests key rotation with `hearsay keys` against an in-process daemon, and that the output never reveals a key.
import { createHash } from 'node:crypto'
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import type { ReadyLine } from '../src/daemon.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const keyOf = (name: string, sizeBytes = 32) => createHash('sha256').update(name).digest().subarray(0, sizeBytes)
const base64 = (key: Uint8Array) => Buffer.from(key).toString('base64')
const nameOf = (key: Uint8Array) => createHash('sha256').update(key).digest('hex').slice(0, 16)
const [one, two, three] = [keyOf('one'), keyOf('two', 24), keyOf('three', 16)]

let url: string
let end: () => Promise<unknown>
async function start(...flags: string[]) {
  const io = new FakeIo()
  const loopback = ['-profile=local', '-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0']
  const done = main([...loopback, '-server.http-listen-port=0', ...flags], io)
  await Promise.race([io.until(({ out }) => out.includes('\n')), done])
  url = (JSON.parse(io.out) as ReadyLine).http
  end = () => {
    io.signals.emit('SIGTERM')
    return done
  }
}
let keyFolder: string
let file: string
const startWithFile = (...flags: string[]) => start(`-memberlist.encryption-key-file=${file}`, ...flags)
beforeEach(() => {
  keyFolder = mkdtempSync(join(tmpdir(), 'hearsay-keys-'))
  file = join(keyFolder, 'gossip.keys')
  writeFileSync(file, `${base64(one)}\n`)
  return startWithFile()
})
afterEach(async () => {
  await end()
  rmSync(keyFolder, { recursive: true })
})

/** Runs a command, asserts that its output contains no key, and returns its status and output. */
async function hearsay(argv: string[], stdin = '') {
  const io = new FakeIo(stdin)
  const status = await command([...argv, '--http', url], io)
  for (const key of [one, two, three]) expect(io.out + io.err).not.toContain(base64(key).slice(4, 12))
  return { status, out: io.out, err: io.err }
}

const table = (...keys: readonly Uint8Array[]) =>
  ['FINGERPRINT       PRIMARY', ...keys.map((key, index) => `${nameOf(key)}  ${index === 0 ? 'yes' : 'no'}`), ''].join(
    '\n',
  )

describe('hearsay keys', () => {
  it('lists fingerprints', async () => {
    expect(await hearsay(['keys'])).toEqual({ status: 0, out: table(one), err: '' })
    expect(await hearsay(['keys', 'list'])).toEqual({ status: 0, out: table(one), err: '' })
  })

  it('adds, uses and removes keys, and shows the result', async () => {
    expect((await hearsay(['keys', 'add', base64(two)])).out).toBe(table(one, two))
    expect((await hearsay(['keys', 'add', '-'], `${base64(three)}\n`)).out).toBe(table(one, two, three))
    expect((await hearsay(['keys', 'use', base64(two)])).out).toBe(table(two, one, three))
    expect((await hearsay(['keys', 'use', nameOf(three)])).out).toBe(table(three, two, one))
    expect((await hearsay(['keys', 'remove', nameOf(one)])).out).toBe(table(three, two))
    expect((await hearsay(['keys', 'remove', '-'], base64(two))).out).toBe(table(three))
  })

  it('with --json prints the API’s own JSON on one line', async () => {
    const { out } = await hearsay(['keys', 'add', base64(two), '--json'])
    expect(out).toBe(await (await fetchApi(`${url}/api/v1/keys`)).text().then((text) => `${text}\n`))
    expect(JSON.parse(out)).toEqual({
      keys: [
        { fingerprint: nameOf(one), primary: true },
        { fingerprint: nameOf(two), primary: false },
      ],
      verifyIncoming: true,
      verifyOutgoing: true,
    })
  })

  it.each([
    [['use', base64(two)], 3, 'hearsay: the key is not in the keyring; add it first\n'],
    [['use', nameOf(two)], 3, 'hearsay: this node has no key with that fingerprint\n'],
    [['remove', base64(one)], 4, 'hearsay: the primary key cannot be removed; use another key first\n'],
    [['add'], 2, 'hearsay: keys: add needs a key, or - to read it from standard input\n'],
    [['add', base64(keyOf('two', 15))], 2, 'hearsay: keys: the key has 15 bytes, not 16, 24 or 32\n'],
    [['add', base64(two).slice(1)], 2, 'hearsay: keys: the key is not base64\n'],
    [['add', nameOf(two)], 2, 'hearsay: keys: the key has 12 bytes, not 16, 24 or 32\n'],
    [['add', '-'], 2, 'hearsay: keys: the key is empty\n'],
    [['use', 'x'], 2, 'hearsay: keys: the key is not base64, and is not a fingerprint of 16 hex digits\n'],
    [['list', base64(two)], 2, 'hearsay: keys: list takes no key\n'],
  ])('%j exits with status %i and prints the reason', async (argv, status, err) => {
    expect(await hearsay(['keys', ...argv])).toEqual({ status, out: '', err })
    expect((await hearsay(['keys'])).out).toBe(table(one))
  })

  it('with a key but no action changes nothing, and does not show the key', async () => {
    const { status, err } = await hearsay(['keys', base64(two)])
    expect([status, err]).toEqual([2, expect.stringMatching(/^hearsay: keys: .*add, use or remove/)])
    expect(await hearsay(['keys', 'add', base64(two), base64(three)])).toMatchObject({ status: 2, out: '' })
  })

  it('requires the bearer token if one is configured', async () => {
    await end()
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-token-'))
    const token = join(folder, 'token')
    writeFileSync(token, 's3cret\n')
    await startWithFile(`-server.api-token-file=${token}`)
    expect(await hearsay(['keys', 'add', base64(two)])).toMatchObject({
      status: 1,
      err: expect.stringContaining('token'),
    })
    expect((await hearsay(['keys', 'add', base64(two), '--token-file', token])).out).toBe(table(one, two))
    rmSync(folder, { recursive: true })
  })

  it('reports when encryption or verification is disabled', async () => {
    await end()
    await start()
    expect((await hearsay(['keys'])).out).toBe('no keys: encryption is disabled\n')
    await end()
    await startWithFile('-memberlist.gossip-verify-incoming=false', '-memberlist.gossip-verify-outgoing=false')
    expect((await hearsay(['keys'])).out).toBe(
      `${table(one)}unencrypted messages are also accepted (-memberlist.gossip-verify-incoming=false)\n` +
        'outgoing messages are not encrypted (-memberlist.gossip-verify-outgoing=false)\n',
    )
  })

  it('escapes control characters in the response', async () => {
    const keys = [{ fingerprint: '\u001b[31m', primary: true }]
    const server = createServer((_, response) =>
      response.end(JSON.stringify({ keys, verifyIncoming: true, verifyOutgoing: true })),
    )
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    expect((await hearsay(['keys'])).out).toContain('\\u001b[31m')
    await new Promise((resolve) => server.close(resolve))
  })
})

describe('a change of keys', () => {
  const rotate = async () => {
    for (const step of [
      ['add', base64(two)],
      ['use', nameOf(two)],
      ['remove', nameOf(one)],
    ])
      expect(await hearsay(['keys', ...step])).toMatchObject({ status: 0 })
  }

  it('survives a restart, and keeps the mode of the file', async () => {
    chmodSync(file, 0o640)
    const { mode } = statSync(file)
    await rotate()
    await end()
    await startWithFile()
    expect((await hearsay(['keys'])).out).toBe(table(two))
    expect([statSync(file).mode, readdirSync(keyFolder)]).toEqual([mode, ['gossip.keys']])
  })

  it.each<[string, (text: string) => Buffer]>([
    ['UTF-8', (text) => Buffer.from(text)],
    ['CRLF with a byte order mark', (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`)],
    ['UTF-16LE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16BE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
    ['Latin-1', (text) => Buffer.from(text, 'latin1')],
  ])('keeps the comments of a file in %s, and removes every copy of a key', async (_, encode) => {
    writeFileSync(file, encode(`# clés\n${base64(one)} # old\n\n${base64(three)} # spare\n ${base64(one)}`))
    await rotate()
    expect(readFileSync(file)).toEqual(encode(`# clés\n${base64(two)}\n\n# old\n${base64(three)} # spare\n`))
  })

  it('keeps concurrent changes, and an edit that the daemon has not read yet', async () => {
    const more = Array.from({ length: 8 }, (_, index) => keyOf(`${index}`))
    writeFileSync(file, `${base64(one)}\n${base64(three)}\n`)
    await Promise.all(more.map((key) => hearsay(['keys', 'add', base64(key)])))
    const saved = readFileSync(file, 'utf8').trim().split('\n')
    expect([...saved].sort()).toEqual([one, three, ...more].map(base64).sort())
    expect((await hearsay(['keys'])).out).toBe(table(...saved.map((text) => Buffer.from(text, 'base64'))))
  })

  const restart = (begin: () => Promise<void>) => end().then(begin)
  const flag = `-memberlist.encryption-key=${base64(one)}`
  it.each<[string, () => unknown, string]>([
    ['there are no keys', () => restart(() => start()), 'restart it with -memberlist.encryption-key-file'],
    ['the key is a flag', () => restart(() => start(flag)), 'change them there and restart'],
    ['a key is also a flag', () => restart(() => startWithFile(flag)), 'change them there and restart'],
    ['the file is read-only', () => chmodSync(file, 0o400), 'is read-only; edit the file'],
    ['the file is invalid', () => writeFileSync(file, 'half a key'), 'correct the key file first'],
    ['another process is writing the file', () => writeFileSync(`${file}.lock`, ''), 'repeat the command'],
    [
      'the file is a symbolic link',
      () => {
        renameSync(file, join(keyFolder, 'secret'))
        symlinkSync('secret', file)
      },
      'is a symbolic link; edit the file',
    ],
  ])('is refused with the remedy if %s', async (_, arrange, remedy) => {
    await arrange()
    const state = async () => [(await hearsay(['keys'])).out, readFileSync(file, 'utf8'), readdirSync(keyFolder)]
    const before = await state()
    expect(await hearsay(['keys', 'add', base64(two)])).toEqual({
      status: 4,
      out: '',
      err: expect.stringContaining(remedy),
    })
    expect(await state()).toEqual(before)
  })
})
