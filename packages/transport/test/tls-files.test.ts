// Tests that invalid certificate files are reported at startup, and that changed files are reloaded.
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import nodeTls, { connect } from 'node:tls'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { TlsIdentity } from '../src/sockets/tls.ts'
import { type TlsOptions, tlsProblems, unsupportedTls } from '../src/sockets/tls-options.ts'
import { authority, type Certificate } from './certificates.ts'
import { Recorder } from './recorder.ts'

const ca = await authority('Test authority')
const [first, second] = [await ca.issue({ name: 'first' }), await ca.issue({ name: 'second' })]

let folder = ''
const open: (() => unknown)[] = []
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hearsay-tls-'))
})
afterEach(async () => {
  for (const close of open.splice(0).reverse()) await close()
  rmSync(folder, { recursive: true })
})

const file = (name: string, text: string | Uint8Array): string => {
  const path = join(folder, name)
  writeFileSync(path, text)
  return path
}
const files = ({ cert, key }: Certificate, authorities = ca.cert): TlsOptions => ({
  certPath: file('cert.pem', cert),
  keyPath: file('key.pem', key),
  caPath: file('ca.pem', authorities),
})
const until = (condition: () => void | Promise<void>) => vi.waitFor(condition, { timeout: 20_000, interval: 5 })

describe('tlsProblems', () => {
  it('reports no problems for valid options, including empty strings', () => {
    expect(tlsProblems({ ...files(first), serverName: '', cert: '', cipherSuites: [] })).toEqual([])
    expect(tlsProblems({ ...first, ca: Buffer.from(ca.cert), clientAuth: 'require', minVersion: 'TLSv1.3' })).toEqual(
      [],
    )
    expect(tlsProblems({})).toEqual([])
  })

  it.each<[string, (pem: string) => Buffer]>([
    ['UTF-16', (pem) => Buffer.from(`\ufeff${pem}`, 'utf16le')],
    ['a UTF-8 byte order mark', (pem) => Buffer.from(`\ufeff${pem}`)],
    ['NULs at the end', (pem) => Buffer.from(`${pem}\0\0\n`)],
    ['CR line ends', (pem) => Buffer.from(pem.replace(/\r?\n/g, '\r'))],
  ])('accepts PEM files and bytes with %s', (_, saved) => {
    const paths = { certPath: file('cert.pem', saved(first.cert)), keyPath: file('key.pem', saved(first.key)) }
    expect(tlsProblems({ ...paths, ca: saved(ca.cert) })).toEqual([])
  })

  it('tells the user to convert a DER certificate', () => {
    const caPath = file('ca.der', new X509Certificate(ca.cert).raw)
    expect(tlsProblems({ caPath })).toEqual([{ path: 'caPath', message: expect.stringContaining('convert DER') }])
  })

  it('reports all problems together, each with its option name', () => {
    const missing = join(folder, 'missing.pem')
    expect(
      tlsProblems({
        certPath: missing,
        keyPath: file('key.pem', 'no key'),
        caPath: folder,
        minVersion: 'VersionTLS12' as never,
        cipherSuites: ['TLS_NONSENSE', 'TLS_AES_128_GCM_SHA256', 'TLS_RSA_WITH_RC4_128_SHA'],
        clientAuth: 'maybe' as never,
        insecureSkipVerify: 'yes' as never,
      }),
    ).toEqual([
      { path: 'certPath', message: `there is no file ${missing}` },
      { path: 'keyPath', message: 'it contains no PEM private key' },
      { path: 'caPath', message: `${folder} cannot be read (EISDIR)` },
      { path: 'minVersion', message: 'must be one of TLSv1, TLSv1.1, TLSv1.2, TLSv1.3, not "VersionTLS12"' },
      { path: 'cipherSuites', message: expect.stringMatching(/"TLS_NONSENSE" is not a cipher suite/) },
      { path: 'cipherSuites', message: 'this version of Node.js does not support TLS_RSA_WITH_RC4_128_SHA' },
      { path: 'insecureSkipVerify', message: 'must be true or false, not "yes"' },
      { path: 'clientAuth', message: 'must be one of none, require, not "maybe"' },
    ])
  })

  it.each([
    ['a certificate without its key', { cert: first.cert }, 'keyPath', /^is missing/],
    ['a key without its certificate', { key: first.key }, 'certPath', /^is missing/],
    ['a key that does not match the certificate', { cert: first.cert, key: second.key }, 'key', /^does not match/],
    ['a string that is not a certificate', { cert: 'hello', key: first.key }, 'cert', /no PEM certificate/],
    ['a key where a certificate should be', { cert: first.key, key: first.key }, 'cert', /no PEM certificate/],
    ['a corrupt certificate', { cert: damage(first.cert), key: first.key }, 'cert', /^certificate 1 of 1 .* malformed/],
    ['a corrupt CA certificate after a valid one', { ca: ca.cert + damage(ca.cert) }, 'ca', /^certificate 2 of 2/],
    ['a number as PEM data', { ca: 1 as never }, 'ca', /PEM text/],
    ['a number as a path', { caPath: 1 as never }, 'caPath', /path of a file/],
    ['one cipher suite instead of a list', { cipherSuites: 'x' as never }, 'cipherSuites', /array of names/],
    [
      'an encrypted key',
      { cert: first.cert, key: first.key.replace('BEGIN', 'BEGIN ENCRYPTED') },
      'key',
      /is encrypted/,
    ],
    ['a corrupt key', { cert: first.cert, key: damage(first.key) }, 'key', /malformed/],
    ['both PEM data and a path for one option', { ca: ca.cert, caPath: 'ca.pem' }, 'ca', /not both/],
    [
      'client authentication without an explicit CA',
      { ...first, clientAuth: 'require' as const },
      'caPath',
      /^is missing/,
    ],
  ] as const)('reports %s', (_what, options, path, message) => {
    expect(tlsProblems(options)).toEqual([{ path, message: expect.stringMatching(message) }])
  })

  it('rejects an oversized PEM file without reading it', () => {
    expect(tlsProblems({ caPath: file('big.pem', ca.cert + ' '.repeat(1024 * 1024)) })).toMatchObject([
      { path: 'caPath', message: expect.stringMatching(/larger than 1048576 bytes/) },
    ])
  })

  it('supplies the problems with which listen rejects', async () => {
    const transport = tcpTransport({
      bindAddress: '127.0.0.1',
      bindPort: 0,
      tls: { cert: first.cert, minVersion: 'x' as never },
    })
    await expect(transport.listen(new Recorder())).rejects.toMatchObject({
      code: 'TLS_INVALID',
      message: expect.stringMatching(/keyPath: is missing.*minVersion: must be one of/),
    })
    await transport.close()
  })
})

it('unsupportedTls lists the settings that only Go supports', () => {
  const rc4 = 'TLS_RSA_WITH_RC4_128_SHA'
  for (const minVersion of ['TLSv1', 'TLSv1.1'] as const)
    expect(unsupportedTls({ minVersion })).toEqual({ minVersion, cipherSuites: [] })
  expect(
    unsupportedTls({ minVersion: 'TLSv1.2', cipherSuites: [rc4, 'TLS_NONSENSE', 'TLS_AES_128_GCM_SHA256'] }),
  ).toEqual({ cipherSuites: [rc4] })
})

describe('changed TLS files', () => {
  async function start(tls: TlsOptions) {
    const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, tls })
    const seen = new Recorder()
    const { bound } = await transport.listen(seen)
    open.push(() => transport.close())
    const shown = () =>
      new Promise<string>((resolve, reject) => {
        const socket = connect({ port: Number(bound.split(':')[1]), host: '127.0.0.1', ...first, ca: ca.cert }, () => {
          const name = String(socket.getPeerCertificate().subject.CN)
          // Closing before the server has completed the handshake would be reported as a separate failure.
          socket
            .resume()
            .once('close', () => resolve(name))
            .end()
        })
        socket.on('error', reject)
      })
    const reloads = () => {
      const { tls_reloads_total, tls_reload_errors_total } = transport.stats().detail ?? {}
      return [tls_reloads_total, tls_reload_errors_total]
    }
    return { transport, seen, bound, shown, reloads }
  }

  it('are used for the next handshake', async () => {
    const { shown, reloads } = await start(files(first))
    expect([await shown(), await shown(), reloads()]).toEqual(['first', 'first', [0, 0]])
    files(second)
    expect([await shown(), await shown(), reloads()]).toEqual(['second', 'second', [1, 0]])
  })

  it('are ignored and reported once while invalid, and loaded once they are valid', async () => {
    const { shown, reloads, seen } = await start(files(first))
    file('key.pem', second.key)
    expect([await shown(), await shown(), reloads()]).toEqual(['first', 'first', [0, 1]])
    await until(() =>
      expect(seen.drops).toEqual([
        {
          reason: 'tls-failed',
          peer: undefined,
          detail: 'ignoring the changed TLS files: keyPath: does not match the certificate in certPath',
        },
      ]),
    )
    file('cert.pem', second.cert)
    expect([await shown(), reloads()]).toEqual(['second', [1, 1]])
    rmSync(join(folder, 'cert.pem'))
    expect([await shown(), reloads()]).toEqual(['second', [1, 2]])
  })

  it('are loaded again one second after a temporary failure', () => {
    const identity = new TlsIdentity(files(first), () => {})
    const now = vi.spyOn(performance, 'now')
    const create = vi.spyOn(nodeTls, 'createSecureContext').mockImplementationOnce(() => {
      throw new Error('out of memory')
    })
    open.push(now.mockRestore, create.mockRestore)
    files(second, `${ca.cert}\n`)
    const reloadsAt = (nowMs: number) => {
      now.mockReturnValue(nowMs)
      identity.current()
      return identity.reloads
    }
    expect([0, 999, 1000, 5000].map(reloadsAt)).toEqual([0, 0, 1, 1])
  })

  it('are found by their relative paths after the working directory has changed', () => {
    const before = process.cwd()
    files(first)
    process.chdir(folder)
    open.push(() => process.chdir(before))
    const identity = new TlsIdentity({ certPath: 'cert.pem', keyPath: 'key.pem', caPath: 'ca.pem' }, () => {})
    process.chdir(before)
    files(second, `${ca.cert}\n`)
    identity.current()
    expect([identity.reloads, identity.reloadErrors]).toEqual([1, 0])
  })

  it('also update the trusted CAs', async () => {
    const [a, b] = [await start(files(first)), await start({ ...second, ca: ca.cert })]
    const dial = () => a.transport.dial(b.bound, { timeoutMs: 10_000 })
    ;(await dial()).destroy()
    file('ca.pem', (await authority('Foreign authority')).cert)
    await expect(dial()).rejects.toMatchObject({
      code: 'TLS_FAILED',
      message: `the certificate of ${b.bound} is signed by a CA that is not in caPath (${join(folder, 'ca.pem')}).`,
    })
    file('ca.pem', ca.cert)
    ;(await dial()).destroy()
  })
})

/** Corrupts the contents of a PEM block but keeps its framing. */
function damage(pem: string): string {
  return pem.replace(/^(-----BEGIN [A-Z ]+-----\n).{20}/, '$1AAAAAAAAAAAAAAAAAAAA')
}

it('TlsIdentity keeps the last valid files, and counts each change that it sees once, as a reload or an error', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('valid', 'broken', 'use', 'use')), (actions) => {
      let reported = 0
      const options = files(first)
      const identity = new TlsIdentity(options, () => reported++)
      const expected = { valid: 0, broken: 0 }
      let loaded = identity.current()
      let unseen: 'valid' | 'broken' | undefined
      for (const [index, action] of actions.entries()) {
        if (action !== 'use') {
          // Distinct modification times, since writes may be faster than the file system's clock.
          utimesSync(file('cert.pem', action === 'valid' ? first.cert : 'no certificate'), index, index)
          unseen = action
          continue
        }
        if (unseen) expected[unseen]++
        expect(identity.current() === loaded).toBe(unseen !== 'valid')
        expect([identity.reloads, identity.reloadErrors, reported]).toEqual([
          expected.valid,
          expected.broken,
          expected.broken,
        ])
        loaded = identity.current()
        unseen = undefined
      }
    }),
    { numRuns: runs(100, 10) },
  )
})
