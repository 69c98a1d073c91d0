/** TLS options, named after dskit's `tls-*` flags. This module validates them and loads certificates and keys. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { SecureContext, SecureContextOptions } from 'node:tls'
import {
  type Checks,
  checkedLater,
  checkOptions,
  each,
  flag,
  mustWithoutValue,
  OptionProblems,
  oneOf,
  readFailure,
  trustOptions,
} from '@hearsay/runtime/internal'
import { decodeText, readAtMost } from '@hearsay/runtime/internal/files'
import { nodeTls } from '../system.ts'

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'

export const tlsVersions: readonly TlsVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']

/**
 * TLS settings, used as both client and server. The certificate, key and CA certificates are each given either as a
 * file or as PEM data; an empty string means none. Changed files are reloaded for the next handshake. If they are
 * invalid, the failure is reported and counted as `tls-failed`, and the previous ones stay in use.
 */
export interface TlsOptions {
  /** File containing the certificate and its intermediates. Without a certificate, peers cannot dial this member. */
  readonly certPath?: string | undefined
  /** File containing the unencrypted private key. */
  readonly keyPath?: string | undefined
  /** File containing the CA certificates used to verify peers. Default: the root certificates of Node.js. */
  readonly caPath?: string | undefined
  /** The certificate as PEM data, instead of `certPath`. */
  readonly cert?: string | Uint8Array | undefined
  /** The private key as PEM data, instead of `keyPath`. */
  readonly key?: string | Uint8Array | undefined
  /** The CA certificates as PEM data, instead of `caPath`. */
  readonly ca?: string | Uint8Array | undefined
  /**
   * The name expected in the certificates of dialled members, also sent as SNI. Default: their IP address, without SNI.
   */
  readonly serverName?: string | undefined
  /** Skips verification of the certificates of dialled members. Default false. */
  readonly insecureSkipVerify?: boolean | undefined
  /** The minimum TLS version. Default `TLSv1.2`, as in Go. */
  readonly minVersion?: TlsVersion | undefined
  /**
   * Allowed cipher suites, by their Go names, such as `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`. TLS 1.3 suites are
   * always enabled. Default: those of Node.js.
   */
  readonly cipherSuites?: readonly string[] | undefined
  /**
   * With `require`, inbound connections must present a certificate signed by a trusted CA (mutual TLS). Default:
   * `require` if a CA is given, otherwise `none`.
   */
  readonly clientAuth?: 'none' | 'require' | undefined
  /** Names to use for the other options in error messages, such as command-line flags. Default: the property names. */
  readonly optionNames?:
    | { readonly [Name in Exclude<keyof TlsOptions, 'optionNames'>]?: string | undefined }
    | undefined
}

/** Returns the name to use for an option in error messages. */
export const nameOf = ({ optionNames }: TlsOptions, option: keyof TlsOptions): string =>
  (option === 'optionNames' ? undefined : optionNames?.[option]) ?? option

export interface TlsProblem {
  /** Name of the option, such as `keyPath`. */
  readonly path: string
  readonly message: string
}

/** Validates the TLS options and their files, and returns all problems. Never throws. */
export function tlsProblems(options: TlsOptions): TlsProblem[] {
  return loadTls(options).problems
}

/** A secure context, and the options that it was created from. */
export interface LoadedTls {
  readonly context: SecureContext
  readonly contextOptions: SecureContextOptions
}

/** Loads the TLS files and creates a secure context. `loaded` is set only if there are no problems. */
export function loadTls(options: TlsOptions): { loaded?: LoadedTls; problems: TlsProblem[] } {
  const { material, problems } = readMaterial(options)
  problems.push(...settingProblems(options))
  if (problems.length > 0) return { problems }
  const ciphers = cipherList(options.cipherSuites)
  try {
    const contextOptions = {
      ...material,
      ...trustOptions(material.ca),
      minVersion: options.minVersion ?? 'TLSv1.2',
      ...(ciphers === undefined ? {} : { ciphers }),
      // Without a session ID context, OpenSSL fails to resume the sessions of clients that have a certificate.
      sessionIdContext: 'hearsay',
    }
    return { loaded: { context: nodeTls().createSecureContext(contextOptions), contextOptions }, problems }
  } catch (error) {
    const message = `cannot be used: ${(error as Error).message}`
    return { problems: [{ path: optionOf(options, 'cert'), message }] }
  }
}

const checks: Checks<TlsOptions> = {
  ...each(['certPath', 'keyPath', 'caPath', 'cert', 'key', 'ca', 'optionNames'], checkedLater),
  minVersion: oneOf(...tlsVersions),
  cipherSuites(problems, names, path) {
    if (!problems.require(Array.isArray(names), path, 'must be an array of names')) return
    for (const name of names as readonly string[]) {
      const problem = cipherSuiteProblem(name)
      problems.require(problem === undefined, path, problem ?? '')
    }
  },
  serverName: mustWithoutValue('a string', (value) => typeof value === 'string'),
  insecureSkipVerify: flag,
  clientAuth: oneOf('none', 'require'),
}

function settingProblems(options: TlsOptions): readonly TlsProblem[] {
  const problems = new OptionProblems()
  checkOptions(problems, options, checks)
  // Without an explicit CA, a client certificate from any public CA would be accepted.
  if (options.clientAuth === 'require' && !hasPart(options, 'ca')) {
    const why = `with ${nameOf(options, 'clientAuth')} require, it determines which client certificates are accepted`
    problems.require(false, 'caPath', `is missing: ${why}`)
  }
  return problems.all
}

/** The certificate, private key and CA certificates in PEM format. */
export interface TlsMaterial {
  readonly cert?: string
  readonly key?: string
  readonly ca?: string
}

type Part = keyof TlsMaterial
const parts: readonly Part[] = ['cert', 'key', 'ca']

/** Maximum size of a PEM file: four times that of a bundle of all public CAs. */
const MAX_PEM_BYTES = 1024 * 1024

/** Reads and validates the certificate, key and CA certificates. Invalid ones are omitted from `material`. */
function readMaterial(options: TlsOptions): { material: TlsMaterial; problems: TlsProblem[] } {
  const problems: TlsProblem[] = []
  const material: { -readonly [P in Part]?: string } = {}
  for (const part of parts) {
    try {
      const pem = readPart(options, part)
      if (pem !== undefined) material[part] = checked[part](pem)
    } catch (error) {
      problems.push({ path: optionOf(options, part), message: (error as Error).message })
    }
  }
  problems.push(...pairProblems(options, material))
  return { material, problems }
}

/** Returns a fingerprint of the TLS files' metadata, which changes whenever one of the files changes. */
export function fileStamp(options: TlsOptions): string {
  return parts.map((part) => stampOf(pathOf(options, part))).join('|')
}

/** Returns the name of the option that supplies `part`, such as `cert` or `certPath`. */
function optionOf(options: TlsOptions, part: Part): Part | `${Part}Path` {
  return isGiven(options[part]) ? part : `${part}Path`
}

/** Returns whether `part` is configured, either as PEM data or as a path. */
export const hasPart = (options: TlsOptions, part: Part): boolean =>
  isGiven(options[part]) || isGiven(options[`${part}Path`])

/** Returns whether inbound connections must present a certificate. */
export const verifiesClients = (options: TlsOptions): boolean => options.clientAuth !== 'none' && hasPart(options, 'ca')

const isGiven = (value: unknown): boolean => value !== undefined && value !== ''

const pathOf = (options: TlsOptions, part: Part): string | undefined =>
  isGiven(options[part]) ? undefined : options[`${part}Path`]

function readPart(options: TlsOptions, part: Part): string | undefined {
  const given: unknown = options[part]
  const path: unknown = options[`${part}Path`]
  if (isGiven(given) && isGiven(path)) throw new Error(`set ${part} or ${part}Path, not both`)
  if (isGiven(given)) {
    if (typeof given !== 'string' && !(given instanceof Uint8Array)) throw new Error('must be PEM text')
    return typeof given === 'string' ? given : pemText(given)
  }
  if (!isGiven(path)) return undefined
  if (typeof path !== 'string') throw new Error('must be the path of a file')
  return pemText(readPem(path))
}

function readPem(path: string): Uint8Array {
  try {
    return readAtMost(path, MAX_PEM_BYTES)
  } catch (error) {
    if (error instanceof RangeError) throw new Error(`${path} ${error.message}, so it is not a PEM file`)
    const { code } = error as NodeJS.ErrnoException
    throw new Error(
      code === 'ENOENT' ? `there is no file ${path}` : `${path} cannot be read (${readFailure(error, path)})`,
    )
  }
}

function pemText(bytes: Uint8Array): string {
  try {
    // Programs in C often write the NUL that ends a string, and OpenSSL skips whatever is between the blocks.
    const isAscii = Buffer.from(bytes).includes('-----BEGIN')
    return decodeText(isAscii ? bytes.map((byte) => byte || 0x0a) : bytes)
  } catch {
    throw new Error('it contains no PEM text; convert DER or PKCS #12 to PEM, and save it as UTF-8')
  }
}

/** Validators for each kind of PEM data. Each returns its input, or throws an error that describes the problem. */
const checked: Readonly<Record<Part, (pem: string) => string>> = {
  cert: checkedCertificates,
  ca: checkedCertificates,
  key(pem) {
    if (/-----BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(pem))
      throw new Error('the private key is encrypted; provide an unencrypted key')
    if (!/-----BEGIN ([A-Z]+ )?PRIVATE KEY-----/.test(pem)) throw new Error('it contains no PEM private key')
    try {
      createPrivateKey(pem)
    } catch {
      throw new Error('the private key is malformed')
    }
    return pem
  },
}

function checkedCertificates(pem: string): string {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? []
  if (blocks.length === 0) throw new Error('it contains no PEM certificate')
  for (const [index, block] of blocks.entries()) {
    try {
      new X509Certificate(block)
    } catch {
      throw new Error(`certificate ${index + 1} of ${blocks.length} is malformed`)
    }
  }
  return pem
}

function pairProblems(options: TlsOptions, { cert, key }: TlsMaterial): TlsProblem[] {
  const [hasCert, hasKey] = [hasPart(options, 'cert'), hasPart(options, 'key')]
  if (hasCert && !hasKey) return [{ path: 'keyPath', message: 'is missing: a certificate requires its private key' }]
  if (hasKey && !hasCert) return [{ path: 'certPath', message: 'is missing: a private key requires its certificate' }]
  if (cert === undefined || key === undefined || new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    return []
  return [
    {
      path: optionOf(options, 'key'),
      message: `does not match the certificate in ${nameOf(options, optionOf(options, 'cert'))}`,
    },
  ]
}

function stampOf(path: string | undefined): string {
  if (path === undefined || path === '') return ''
  try {
    const { mtimeNs, size, ino } = statSync(path, { bigint: true })
    return `${mtimeNs},${size},${ino}`
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? 'unreadable'
  }
}

/** The TLS 1.3 cipher suites, which are always enabled, as in Go. Omitting them would make Node.js disable TLS 1.3. */
const tls13 = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256']

/** Maps Go's cipher suite names to OpenSSL's. */
const openSslNames: ReadonlyMap<string, string> = new Map([
  ...tls13.map((name) => [name, name] as const),
  ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA', 'ECDHE-ECDSA-AES128-SHA'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA', 'ECDHE-ECDSA-AES256-SHA'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256', 'ECDHE-ECDSA-AES128-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_RC4_128_SHA', 'ECDHE-ECDSA-RC4-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA', 'ECDHE-RSA-AES128-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA', 'ECDHE-RSA-AES256-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256', 'ECDHE-RSA-AES128-SHA256'],
  ['TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA', 'ECDHE-RSA-DES-CBC3-SHA'],
  ['TLS_ECDHE_RSA_WITH_RC4_128_SHA', 'ECDHE-RSA-RC4-SHA'],
  ['TLS_RSA_WITH_AES_128_GCM_SHA256', 'AES128-GCM-SHA256'],
  ['TLS_RSA_WITH_AES_256_GCM_SHA384', 'AES256-GCM-SHA384'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA', 'AES128-SHA'],
  ['TLS_RSA_WITH_AES_256_CBC_SHA', 'AES256-SHA'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA256', 'AES128-SHA256'],
  ['TLS_RSA_WITH_3DES_EDE_CBC_SHA', 'DES-CBC3-SHA'],
  ['TLS_RSA_WITH_RC4_128_SHA', 'RC4-SHA'],
])

/**
 * Returns the settings that Go supports but this Node.js does not: cipher suites, and a minimum version that OpenSSL
 * rejects.
 */
export function unsupportedTls({ minVersion, cipherSuites = [] }: TlsOptions): {
  readonly minVersion?: TlsVersion
  readonly cipherSuites: readonly string[]
} {
  const isOld = minVersion === 'TLSv1' || minVersion === 'TLSv1.1'
  const missing = cipherSuites.filter((name) => openSslNames.has(name) && cipherSuiteProblem(name) !== undefined)
  return { ...(isOld && { minVersion }), cipherSuites: missing }
}

function cipherSuiteProblem(goName: string): string | undefined {
  const name = openSslNames.get(goName)
  if (name === undefined)
    return `${JSON.stringify(goName)} is not a cipher suite; use Go's names, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`
  return nodeTls().getCiphers().includes(name.toLowerCase())
    ? undefined
    : `this version of Node.js does not support ${goName}`
}

/** Returns the cipher list in OpenSSL's format, or `undefined` to use the defaults of Node.js. */
function cipherList(goNames: readonly string[] = []): string | undefined {
  if (goNames.length === 0) return undefined
  const names = goNames.map((name) => openSslNames.get(name) ?? name)
  return [...new Set([...tls13, ...names])].join(':')
}

/** Resolves the paths of the files, so that a reload finds them after the working directory has changed. */
export function withAbsolutePaths(options: TlsOptions): TlsOptions {
  const resolved = (['certPath', 'keyPath', 'caPath'] as const).flatMap((name) => {
    const path = options[name]
    return typeof path === 'string' && path !== '' ? [[name, resolve(path)]] : []
  })
  return { ...options, ...Object.fromEntries(resolved) }
}
