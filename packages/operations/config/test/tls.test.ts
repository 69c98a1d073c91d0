// Tests that the TLS flags behave as in dskit, and that invalid settings are rejected at startup by flag name.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode, memoryNetwork } from '@hearsay/node'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { afterAll, describe, expect, it } from 'vitest'
import { nodeOptions, parseConfig, problemLines, readArguments, resolveFlags } from '../src/config.ts'
import { flags } from '../src/flags/flags.ts'
import { configuredKeys } from '../src/secrets.ts'

const folder = mkdtempSync(join(tmpdir(), 'hearsay-tls-'))
afterAll(() => rmSync(folder, { recursive: true }))

const logger = { debug() {}, info() {}, warn() {}, error() {} }
const options = (...argv: string[]) => {
  const request = parseConfig(argv.map((flag) => `-memberlist.${flag}`))
  if (request.kind !== 'run')
    throw new Error(request.kind === 'invalid' ? problemLines(request.problems) : request.kind)
  return nodeOptions(request.config, logger)
}
/** Returns the TLS options for these flags, whether or not the files exist. */
const tlsOf = (...argv: string[]) => {
  const { assignments } = readArguments(
    flags,
    argv.map((flag) => `-memberlist.${flag}`),
  )
  const { values, given } = resolveFlags(flags, [assignments], 'mimir')
  const nothingElse = {
    ignored: [],
    lacksProfile: false,
    rings: [],
    apiToken: undefined,
    keys: configuredKeys([], '').keys,
  }
  return nodeOptions({ profile: 'mimir', values, given, ...nothingElse }, logger).tls
}
/** Returns the startup errors for these flags, one per line. */
const refusal = (...argv: string[]): string[] => {
  const request = parseConfig(argv.map((flag) => `-memberlist.${flag}`))
  if (request.kind !== 'invalid') throw new Error('it would start')
  return problemLines(request.problems).trimEnd().split('\n')
}

const files = ['tls-cert-path=/nowhere/cert', 'tls-key-path=/nowhere/key', 'tls-ca-path=/nowhere/ca']

describe('TLS', () => {
  it('is off without tls-enabled, whatever other flags are given, as in dskit', async () => {
    expect(options()).not.toHaveProperty('tls')
    const given = options(...files, 'tls-min-version=VersionTLS13', 'tls-cipher-suites=NONSENSE')
    expect(given).not.toHaveProperty('tls')
    const node = await createNode({ ...given, transport: memoryNetwork() })
    await node.close()
  })

  it('options reflect every TLS flag', () => {
    expect(tlsOf('tls-enabled')).toEqual({
      certPath: '',
      keyPath: '',
      caPath: '',
      serverName: '',
      insecureSkipVerify: false,
      cipherSuites: [],
      optionNames: expect.anything(),
    })
    const suites = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'
    const words = ['tls-server-name=member', 'tls-insecure-skip-verify', `tls-cipher-suites=${suites}`]
    expect(tlsOf('tls-enabled', ...files, ...words, 'tls-min-version=VersionTLS13', 'tls-client-auth=require')).toEqual(
      {
        certPath: '/nowhere/cert',
        keyPath: '/nowhere/key',
        caPath: '/nowhere/ca',
        serverName: 'member',
        insecureSkipVerify: true,
        cipherSuites: suites.split(','),
        minVersion: 'TLSv1.3',
        clientAuth: 'require',
        optionNames: expect.anything(),
      },
    )
    for (const [name, version] of [
      ['VersionTLS10', 'TLSv1'],
      ['VersionTLS11', 'TLSv1.1'],
      ['VersionTLS12', 'TLSv1.2'],
      ['', undefined],
    ])
      expect(tlsOf('tls-enabled', `tls-min-version=${name}`)?.minVersion).toBe(version)
    expect(() => options('tls-min-version=VersionSSL30')).toThrow(/^-memberlist\.tls-min-version: .*VersionTLS13/)
    expect(() => options('tls-client-auth=maybe')).toThrow(/^-memberlist\.tls-client-auth: .*none, require/)
  })

  it('warns about settings that Go supports but Node.js does not, and applies the rest', async () => {
    const suites = [
      'TLS_RSA_WITH_RC4_128_SHA',
      'TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA',
      'TLS_RSA_WITH_AES_128_GCM_SHA256',
    ]
    const given = ['tls-enabled', 'tls-min-version=VersionTLS11', `tls-cipher-suites=${suites}`]
    expect(tlsOf(...given)?.cipherSuites).toEqual(suites.slice(2))
    const ours = await authority('ours')
    const { cert, key } = await ours.issue({ name: 'member' })
    writeFileSync(join(folder, 'cert'), cert)
    writeFileSync(join(folder, 'key'), key)
    const ofMember = [`tls-cert-path=${join(folder, 'cert')}`, `tls-key-path=${join(folder, 'key')}`]
    const request = parseConfig(['transport=tcp', ...given, ...ofMember].map((flag) => `-memberlist.${flag}`))
    expect(request).toMatchObject({ kind: 'run' })
    expect(request.kind === 'run' && request.config.ignored).toEqual([
      'VersionTLS11 in -memberlist.tls-min-version (Node.js supports only TLS 1.2 and 1.3)',
      'TLS_RSA_WITH_RC4_128_SHA in -memberlist.tls-cipher-suites',
      'TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA in -memberlist.tls-cipher-suites',
    ])
    expect(refusal('transport=tcp', 'tls-enabled', ...ofMember, `tls-cipher-suites=${suites[0]}`)).toEqual([
      '-memberlist.tls-cipher-suites: this version of Node.js does not support TLS_RSA_WITH_RC4_128_SHA',
    ])
  })

  it('errors name the flags when a certificate is unsuitable, at startup and later', async () => {
    const [ours, other] = await Promise.all([authority('ours'), authority('other')])
    const write = (name: string, pem: string) => {
      writeFileSync(join(folder, name), pem)
      return join(folder, name)
    }
    const { cert, key } = await ours.issue({ name: 'member', ips: [], names: ['member.example'] })
    const [certPath, keyPath, otherKey] = [write('a', cert), write('b', key), write('c', other.key)]
    const start = ['transport=tcp', 'tls-enabled', `tls-cert-path=${certPath}`]
    expect(refusal(...start, `tls-key-path=${otherKey}`)).toEqual([
      '-memberlist.tls-key-path: does not match the certificate in -memberlist.tls-cert-path',
    ])
    const files = [`tls-key-path=${keyPath}`, `tls-ca-path=${write('d', ours.cert)}`]
    const local = ['bind-addr=127.0.0.1', 'bind-port=0']
    const first = await createNode(options(...start, ...files, ...local, 'nodename=first'))
    const second = createNode(options(...start, ...files, ...local, 'nodename=second', `join=${first.address}`))
    const told = await second.then((node) => node.close(), String)
    await first.close()
    expect(told).toContain(
      'not valid for the name 127.0.0.1, but for DNS:member.example; set -memberlist.tls-server-name',
    )
  })

  it('requires the tcp transport', () => {
    expect(refusal('transport=udp', 'tls-enabled')).toEqual([
      expect.stringMatching(/^-memberlist\.tls-enabled: requires the tcp transport/),
      expect.stringMatching(/^-memberlist\.tls-cert-path: is missing/),
    ])
  })

  it('errors are all reported at once, by flag', () => {
    expect(refusal('transport=tcp', 'tls-enabled', ...files, 'tls-cipher-suites=NONSENSE')).toEqual([
      '-memberlist.tls-cert-path: there is no file /nowhere/cert',
      '-memberlist.tls-key-path: there is no file /nowhere/key',
      '-memberlist.tls-ca-path: there is no file /nowhere/ca',
      expect.stringMatching(/^-memberlist\.tls-cipher-suites: "NONSENSE" is not a cipher suite/),
    ])
    const others = refusal('transport=tcp', 'tls-enabled', ...files, 'encryption-key=abcd', 'protocol-version=9')
    expect(others.map((line) => line.split(':')[0])).toEqual(
      ['encryption-key', 'protocol-version', 'tls-cert-path', 'tls-key-path', 'tls-ca-path'].map(
        (flag) => `-memberlist.${flag}`,
      ),
    )
    const mutual = refusal('transport=tcp', 'tls-enabled', 'tls-client-auth=require')
    expect(mutual).toEqual([
      expect.stringMatching(/^-memberlist\.tls-ca-path: is missing/),
      expect.stringMatching(/^-memberlist\.tls-cert-path: is missing/),
    ])
  })
})
