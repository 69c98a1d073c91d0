/** Users, signing keys and certificates for an etcd server. */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Etcd3 } from 'etcd3'
import { programOf, temporaryFolder } from '../processes/programs.ts'

export const PASSWORD = 'correct-horse'

/**
 * Enables authentication with the users `root` and `service`. The latter may only use the keys below `hearsay/leases/`.
 */
export async function enableAuth(admin: Etcd3): Promise<void> {
  for (const name of ['root', 'service']) {
    await admin.role(name).create()
    await admin.user(name).create(PASSWORD)
    await admin.user(name).addRole(name)
  }
  await admin.role('service').grant({ permission: 'Readwrite', range: admin.range({ prefix: 'hearsay/leases/' }) })
  await admin.auth.authEnable()
}

/** The flags with which etcd issues tokens of this kind. */
export function tokenFlags(kind: 'simple' | 'JWT', ttlSeconds: number): Record<string, string | number> {
  if (kind === 'simple') return { 'bcrypt-cost': 4, 'auth-token-ttl': ttlSeconds }
  const file = join(temporaryFolder(), 'jwt.pem')
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(file, privateKey.export({ type: 'sec1', format: 'pem' }))
  return { 'bcrypt-cost': 4, 'auth-token': `jwt,priv-key=${file},sign-method=ES256,ttl=${ttlSeconds}s` }
}

/**
 * Creates an authority `ca`, and for each name a certificate that it signed. Returns the path of `<name>.crt` or
 * `<name>.key`.
 */
export function createCertificates(...names: readonly string[]): (file: string) => string {
  const cwd = temporaryFolder()
  const openssl = programOf('openssl', { debian: ['openssl'] })
  const create = (name: string, options = ''): void => {
    const line = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} -keyout ${name}.key -out ${name}.crt ${options}`
    execFileSync(openssl, line.trim().split(' '), { cwd, stdio: 'pipe' })
  }
  create('ca')
  for (const name of names)
    create(name, `-CA ca.crt -CAkey ca.key -addext subjectAltName=DNS:${name} -addext basicConstraints=CA:FALSE`)
  return (file) => join(cwd, file)
}
