/** TLS options, with the names of dskit's `tls-*` flags: reading certificates and keys, and all checks. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { createSecureContext, getCiphers, type SecureContext } from 'node:tls'
import { OptionProblems } from '@hearsay/runtime'
import { type Checks, checkedLater, checkOptions, each, flag, mustWithoutValue, oneOf } from '@hearsay/runtime/internal'

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'

export const tlsVersions: readonly TlsVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']

/**
 * TLS as client and as server, since every member is both. Certificate, key and authorities are each given as a file or as PEM, but
 * not both. An empty string means none. Changed files are read again for the next handshake. If they cannot be used, this is
 * reported as `tls-failed` and counted, and the previous ones stay in use.
 */
export interface TlsOptions {
  /** File with the certificate and its intermediates. Without it peers cannot dial this member. */
  readonly certPath?: string | undefined
  /** File with the private key, not encrypted. */
  readonly keyPath?: string | undefined
  /** File with the authorities that peers are verified against. Default: the roots of Node.js. */
  readonly caPath?: string | undefined
  /** Instead of `certPath`. */
  readonly cert?: string | Uint8Array | undefined
  /** Instead of `keyPath`. */
  readonly key?: string | Uint8Array | undefined
  /** Instead of `caPath`. */
  readonly ca?: string | Uint8Array | undefined
  /** The name in the certificates of dialled members, which is also sent as SNI. Default: their IP address, without SNI. */
  readonly serverName?: string | undefined
  /** Accept any certificate of dialled members. Default false. */
  readonly insecureSkipVerify?: boolean | undefined
  /** The lowest version to accept. Default `TLSv1.2`, as in Go. */
  readonly minVersion?: TlsVersion | undefined
  /** With Go's names, such as `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`. Those of TLS 1.3 are always enabled. Default: Node's. */
  readonly cipherSuites?: readonly string[] | undefined
  /** `require`: peers that dial need a certificate of one of the authorities (mutual TLS). Default `none`, as in dskit. */
  readonly clientAuth?: 'none' | 'require' | undefined
  /** What messages call the other options, such as the flags of a program. Default: as here. */
  readonly optionNames?:
    | { readonly [Name in Exclude<keyof TlsOptions, 'optionNames'>]?: string | undefined }
    | undefined
}

/** The name of an option in messages. */
export const nameOf = ({ optionNames }: TlsOptions, option: keyof TlsOptions): string =>
  (option === 'optionNames' ? undefined : optionNames?.[option]) ?? option

export interface TlsProblem {
  /** Name of the option, such as `keyPath`. */
  readonly path: string
  readonly message: string
}

/** All problems of the options and their files. Never throws. */
export function tlsProblems(options: TlsOptions): TlsProblem[] {
  return loadTls(options).problems
}

/** Reads the files. There is a context unless there are problems. */
export function loadTls(options: TlsOptions): { context?: SecureContext; problems: TlsProblem[] } {
  const { material, problems } = readMaterial(options)
  problems.push(...settingProblems(options))
  if (problems.length > 0) return { problems }
  const ciphers = cipherList(options.cipherSuites)
  try {
    const context = createSecureContext({
      ...material,
      minVersion: options.minVersion ?? 'TLSv1.2',
      ...(ciphers === undefined ? {} : { ciphers }),
      // Without it OpenSSL fails to resume sessions of clients with a certificate.
      sessionIdContext: 'hearsay',
    })
    return { context, problems }
  } catch (error) {
    const message = `cannot be used: ${(error as Error).message}`
    return { problems: [{ path: optionOf(options, 'cert'), message }] }
  }
}

const checks: Checks<TlsOptions> = {
  ...each(['certPath', 'keyPath', 'caPath', 'cert', 'key', 'ca', 'optionNames'], checkedLater),
  minVersion: oneOf(...tlsVersions),
  cipherSuites(problems, names, path) {
    if (!problems.require(Array.isArray(names), path, 'must be a list of names')) return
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
  // Otherwise a certificate of any public authority would be accepted.
  if (options.clientAuth === 'require' && !hasPart(options, 'ca')) {
    const why = `with ${nameOf(options, 'clientAuth')} require it says whose certificates are accepted`
    problems.require(false, 'caPath', `is missing: ${why}`)
  }
  return problems.all
}

/** Certificate, key and authorities as PEM. */
export interface TlsMaterial {
  readonly cert?: string
  readonly key?: string
  readonly ca?: string
}

type Part = keyof TlsMaterial
const parts: readonly Part[] = ['cert', 'key', 'ca']

/** Largest PEM file, four times the size of all public authorities. */
const MAX_PEM_BYTES = 1024 * 1024

/** Parts with a problem are missing in the material. */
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

/** A string that changes when one of the files does. */
export function fileStamp(options: TlsOptions): string {
  return parts.map((part) => stampOf(pathOf(options, part))).join('|')
}

/** The option for a part. */
function optionOf(options: TlsOptions, part: Part): Part | `${Part}Path` {
  return isGiven(options[part]) ? part : `${part}Path`
}

/** Whether an option for the part is given. */
export const hasPart = (options: TlsOptions, part: Part): boolean =>
  isGiven(options[part]) || isGiven(options[`${part}Path`])

const isGiven = (value: unknown): boolean => value !== undefined && value !== ''

const pathOf = (options: TlsOptions, part: Part): string | undefined =>
  isGiven(options[part]) ? undefined : options[`${part}Path`]

function readPart(options: TlsOptions, part: Part): string | undefined {
  const given: unknown = options[part]
  const path: unknown = options[`${part}Path`]
  if (isGiven(given) && isGiven(path)) throw new Error(`give ${part} or ${part}Path, not both`)
  if (isGiven(given)) {
    if (typeof given !== 'string' && !(given instanceof Uint8Array)) throw new Error('must be PEM text')
    return typeof given === 'string' ? given : Buffer.from(given).toString('latin1')
  }
  if (!isGiven(path)) return undefined
  if (typeof path !== 'string') throw new Error('must be the path of a file')
  return readPem(path)
}

function readPem(path: string): string {
  try {
    if (statSync(path).size <= MAX_PEM_BYTES) return readFileSync(path, 'latin1')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    throw new Error(code === 'ENOENT' ? `there is no file ${path}` : `${path} cannot be read (${code ?? error})`)
  }
  throw new Error(`${path} has more than ${MAX_PEM_BYTES} bytes, so it is not a PEM file`)
}

/** Return the PEM, or throw what is wrong. */
const checked: Readonly<Record<Part, (pem: string) => string>> = {
  cert: checkedCertificates,
  ca: checkedCertificates,
  key(pem) {
    if (/-----BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(pem))
      throw new Error('the private key is encrypted; give it decrypted')
    if (!/-----BEGIN ([A-Z]+ )?PRIVATE KEY-----/.test(pem)) throw new Error('there is no private key in PEM in it')
    try {
      createPrivateKey(pem)
    } catch {
      throw new Error('the private key in it is damaged')
    }
    return pem
  },
}

function checkedCertificates(pem: string): string {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? []
  if (blocks.length === 0) throw new Error('there is no certificate in PEM in it')
  for (const [index, block] of blocks.entries()) {
    try {
      new X509Certificate(block)
    } catch {
      throw new Error(`certificate ${index + 1} of ${blocks.length} in it is damaged`)
    }
  }
  return pem
}

function pairProblems(options: TlsOptions, { cert, key }: TlsMaterial): TlsProblem[] {
  const [hasCert, hasKey] = [hasPart(options, 'cert'), hasPart(options, 'key')]
  if (hasCert && !hasKey)
    return [{ path: 'keyPath', message: 'is missing: a certificate is of no use without its key' }]
  if (hasKey && !hasCert)
    return [{ path: 'certPath', message: 'is missing: a key is of no use without its certificate' }]
  if (cert === undefined || key === undefined || new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    return []
  return [
    {
      path: optionOf(options, 'key'),
      message: `is not the key of the certificate in ${nameOf(options, optionOf(options, 'cert'))}`,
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

/** Always enabled, as in Go. Without them Node.js would turn off TLS 1.3. */
const tls13 = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256']

/** From the names of cipher suites in Go to those in OpenSSL. */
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

/** What Go has of the options and this Node.js has not: cipher suites, and a lowest version that OpenSSL refuses to speak. */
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
    return `${JSON.stringify(goName)} is not a cipher suite; use the names of Go, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`
  return getCiphers().includes(name.toLowerCase()) ? undefined : `this Node.js no longer has ${goName}`
}

/** For OpenSSL. Undefined: use the defaults of Node.js. */
function cipherList(goNames: readonly string[] = []): string | undefined {
  if (goNames.length === 0) return undefined
  const names = goNames.map((name) => openSslNames.get(name) ?? name)
  return [...new Set([...tls13, ...names])].join(':')
}
