// Goal: files, flags and variables give the same result however an editor saved them or a user capitalized them, and a
// faulty file is refused whatever its whitespace.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { parseConfig, problemLines } from '../src/config.ts'
import { type Environment, environmentName, type Flag } from '../src/flags/flag.ts'
import { flags } from '../src/flags/flags.ts'
import type { Config } from '../src/resolved-config.ts'
import { readMultiSwitch } from '../src/runtime-config.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-user-files-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

function file(name: string, content: string | Uint8Array): string {
  const path = join(scratch, name)
  writeFileSync(path, content)
  return path
}

const yaml = (content: string | Uint8Array): string => `-config.file=${file('x.yaml', content)}`

function configOf(argv: readonly string[], environment: Environment = {}): Config {
  const request = parseConfig(argv, environment)
  if (request.kind !== 'run')
    throw new Error(request.kind === 'invalid' ? problemLines(request.problems) : request.kind)
  return request.config
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const [firstKey, secondKey] = [Buffer.alloc(16, 1), Buffer.alloc(32, 2)]
const keys = `# current\n${firstKey.toString('base64')}\n${secondKey.toString('base64')} # previous\n`

describe.each<[string, (text: string) => string | Uint8Array]>([
  ['CR line ends', (text) => text.replaceAll('\n', '\r')],
  ['CRLF line ends', (text) => text.replaceAll('\n', '\r\n')],
  ['a UTF-8 byte order mark', (text) => `\ufeff${text}`],
  ['UTF-16 from Windows PowerShell', (text) => utf16(`\ufeff${text.replaceAll('\n', '\r\n')}`)],
  ['big-endian UTF-16', (text) => utf16(`\ufeff${text}`).swap16()],
])('with %s', (_, saved) => {
  it('the configuration, key and token files keep their values', () => {
    const config = configOf([
      yaml(saved('# ours\nmemberlist:\n  cluster_label: Zoë\n')),
      `-memberlist.encryption-key-file=${file('keys', saved(keys))}`,
      `-server.api-token-file=${file('token', saved('s3cret\n'))}`,
    ])
    expect(config.values['memberlist.cluster-label']).toBe('Zoë')
    expect(config.keys.all.map((key) => Buffer.from(key))).toEqual([firstKey, secondKey])
    expect(config.apiToken).toBe('s3cret')
  })

  it("the stores' token and certificate files keep their content", () => {
    const environment = { CONSUL_HTTP_TOKEN_FILE: file('consul', saved('s3cret\n')) }
    expect(configOf(['-ring.store=consul'], environment).kvstore?.consul?.token?.()).toBe('s3cret')
    const etcd = ['-ring.store=etcd', '-etcd.endpoints=a:2379', '-etcd.tls-enabled']
    const { kvstore } = configOf([...etcd, `-etcd.tls-ca-path=${file('ca.pem', saved('BEGIN\nEND\n'))}`])
    expect(kvstore?.etcd?.tls?.ca).toBe('BEGIN\nEND\n')
  })

  it('the runtime configuration keeps its values', () => {
    const runtime = file('runtime.yaml', saved('# ours\nmulti_kv_config:\n  primary: etcd\n'))
    expect(readMultiSwitch([runtime])).toEqual({ primary: 'etcd' })
  })
})

it.each([
  ['config.file', 'profile: wan\n'],
  ['memberlist.encryption-key-file', keys],
  ['server.api-token-file', 's3cret\n'],
])('-%s refuses UTF-16 without a byte order mark, and says how to save the file', (flag, text) => {
  expect(() => configOf([`-${flag}=${file('bare', utf16(text))}`])).toThrow(/bare is not UTF-8 .*; save it as UTF-8\n$/)
})

it('a key file may have a comment in a Windows code page', () => {
  const path = file('keys', Buffer.from(`# clé\n${keys}`, 'latin1'))
  expect(configOf([`-memberlist.encryption-key-file=${path}`]).keys.all).toHaveLength(2)
})

describe('letter case', () => {
  const words = Object.entries<Flag<unknown>>(flags).flatMap(([name, { kind, isCommand }]) =>
    isCommand ? [] : (kind.words ?? []).map((word) => ({ name, kind, word })),
  )

  it('does not matter in any word of any enumerated setting', () => {
    expect(words.length).toBeGreaterThan(50)
    for (const { name, kind, word } of words)
      for (const given of [word.toUpperCase(), word.toLowerCase(), word.slice(0, -1) + word.slice(-1).toUpperCase()]) {
        const reading = kind.read(given)
        expect('value' in reading && String(reading.value), `-${name}=${given}`).toBe(word)
      }
  })

  it("does not change a profile's defaults, in a file, a flag or a variable", () => {
    const variable = { [environmentName('profile', {})!]: 'Mimir' }
    for (const config of [configOf([yaml('profile: MIMIR')]), configOf(['-profile=MiMiR']), configOf([], variable)])
      expect(config).toMatchObject({ profile: 'mimir', values: { 'memberlist.transport': 'tcp' } })
    expect(configOf([yaml('profile: LAN')]).profile).toBe('lan')
  })

  it('does not matter in the names of stores and cipher suites', () => {
    const block = 'ingester: {ring: {kvstore: {store: Multi, multi: {primary: Consul}}}}'
    const { kvstore } = configOf(['-profile=mimir', yaml(block), '-multi.secondary=MEMBERLIST'])
    expect(kvstore).toMatchObject({ problems: [], multi: { primary: 'consul', secondary: 'memberlist' } })
    const { values } = configOf([
      '-profile=mimir',
      '-memberlist.tls-cipher-suites=tls_ecdhe_rsa_with_aes_128_gcm_sha256',
    ])
    expect(values['memberlist.tls-cipher-suites']).toEqual(['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'])
  })
})

it('the gossip addresses may be localhost, and the HTTP address any host name', () => {
  const argv = ['-memberlist.bind-addr=localhost', '-memberlist.advertise-addr=LocalHost']
  expect(configOf([...argv, '-server.http-listen-address=api.internal']).values).toMatchObject({
    'memberlist.bind-addr': ['127.0.0.1'],
    'memberlist.advertise-addr': '127.0.0.1',
    'server.http-listen-address': 'api.internal',
  })
})

describe('a faulty file', () => {
  const blanks = [...'\t\u00a0\u1680\u2003\u202f\u3000\u200b\u200c\u200e\u00ad\u2060\ufeff\v\f']
  const breaks = ['\n', '\r', '\r\n', '\r\r\n', '\n\r', '\u0085', '\u2028', '\u2029', '\v', '\f']
  const edits: readonly ((text: string, blank: string) => string)[] = [
    (text, blank) => text.replace(/^ +/gm, (spaces) => blank.repeat(spaces.length)),
    (text, blank) => text.replaceAll(' ', blank),
    (text, blank) => text.replaceAll(': ', `:${blank}`),
    (text, blank) => text.replaceAll(':', `${blank}:`),
    (text, blank) => text.replace(/^(?=.)/gm, blank),
    (text, blank) => text.replaceAll('\n', `${blank}\n`),
    (text, blank) => text.replace(/^ +(\w+)/gm, `${blank}${blank}"$1"`),
  ]

  it.each([
    ['a misspelt key', '# ours\nmemberlist:\n  join_member: [a]\n'],
    ['an unknown key', '# ours\nserver:\n  colour: blue\n'],
    ['an invalid value', '# ours\nserver:\n  http_listen_port: eighty\n'],
    ['an invalid profile', '# ours\nprofile: lawn\n'],
    ['a missing token file', '# ours\nprofile: lan\nserver:\n  api_token_file: missing/token\n'],
    ['a duplicate key', '# ours\nring:\n  key: a\n  key: b\n'],
  ])('with %s is refused, whatever its whitespace', (_, faulty) => {
    const texts = [
      ...breaks.map((lineBreak) => faulty.replaceAll('\n', lineBreak)),
      ...edits.flatMap((edit) => [' ', ...blanks].map((blank) => edit(faulty, blank))),
    ]
    const started = texts.filter((text) => parseConfig([yaml(text)]).kind !== 'invalid')
    expect(started.map((text) => encodeURI(text))).toEqual([])
  })

  it.each([
    ['server:\napi_token_file: token\n', 'x.yaml:2: api_token_file: must be indented under server:'],
    ['ring:\n  key: a\nnum_tokens: 4\n', 'x.yaml:3: num_tokens: must be indented under ring:'],
    ['memberlist:\n  bind_port: 1\nencryption_key_fiel: /x\n', 'no such key; if it belongs under memberlist:'],
    ['server:\n  http_listen_port: 1\napi_token_fiel: /x\n', 'no such key; if it belongs under server:'],
    ['memberlist:\n  bind_port: 1\ntls_enabeld: true\n', 'no such key; if it belongs under memberlist:'],
    ['profile: lan\nmem\u200bber\u200bli\u200bst: {}\n', 'an invisible character in its name; retype the line'],
  ])('%j is refused with its remedy', (text, message) => {
    expect(() => configOf([yaml(text)])).toThrow(message)
  })
})

it('an anchor may follow an empty block', () => {
  const text = 'ring:\nx-seeds: &seeds [127.0.0.1:1]\nmemberlist:\n  join_members: *seeds\n'
  expect(configOf([yaml(text)]).values['memberlist.join']).toEqual(['127.0.0.1:1'])
})

it('a Unicode line separator ends a comment in a key file', () => {
  const config = configOf([`-memberlist.encryption-key-file=${file('keys', keys.replaceAll('\n', '\u2028'))}`])
  expect(config.keys.all.map((key) => Buffer.from(key))).toEqual([firstKey, secondKey])
})
