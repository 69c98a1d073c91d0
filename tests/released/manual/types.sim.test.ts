// Goal: the samples and examples of the release type-check against the current packages. Method: one run of the
// compiler for each language.
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { checkoutRoot } from '@hearsay/test-kit/releases.ts'
import { beforeAll, expect, it } from 'vitest'
import { FOLDER } from './extract.ts'
import { SAMPLES } from './samples.ts'

const root = checkoutRoot()

/** Names that fragments take from the text around them. */
const FRAGMENT_CONTEXT = `
const node: import('@hearsay/node').HearsayNode
const createNode: typeof import('@hearsay/node').createNode
const Keyring: typeof import('@hearsay/node').Keyring
const lastWriterMap: typeof import('@hearsay/node').lastWriterMap
const admin: ReturnType<typeof import('@hearsay/admin').createAdmin>
const requestListener: typeof import('@hearsay/admin/node').requestListener
const leases: ReturnType<typeof import('@hearsay/lease').createLeases>
const shardedState: typeof import('@hearsay/sharding').shardedState
const methodContext: typeof import('@hearsay/sharding').methodContext
const postgresStorage: typeof import('@hearsay/sharding').postgresStorage
const nodeSystem: typeof import('@hearsay/membership').nodeSystem
const tcpTransport: typeof import('@hearsay/transport').tcpTransport
const udpTcpTransport: typeof import('@hearsay/transport').udpTcpTransport
const world: import('@hearsay/simulator').World
const network: ReturnType<typeof import('@hearsay/transport').memoryNetwork>
const ring: ReturnType<typeof node.ring>
const pool: import('pg').Pool
const createServer: typeof import('node:http').createServer
const rateLimit: typeof import('express-rate-limit').rateLimit
const describe: typeof import('node:test').describe
const it: typeof import('node:test').it
const store: ReturnType<typeof import('@hearsay/node').defineRing>
const put: ReturnType<typeof import('@hearsay/node').defineRequest<any, any>>, get: typeof put
// The reader's own code.
const encryptionKeys: string, join: string[], key: string, events: any, isNewer: any, mount: any, openStorage: any, rebuild: any
const app: any, doTheJob: any, myState: any, myTransport: any, myType: any, postgres: any, rooms: any, Y: any
const accountId: string, charge: any, limit: number, limiter: any, path: string, payment: any, thumbnail: any
`

/** Errors that say only that JavaScript has no type annotations. */
const IMPLICIT_ANY = /: error TS70(05|06|08|17|19|31|34|53):/

/** Lines of JavaScript that fail a strict check with the release's own packages too. */
const UNRELATED_ERRORS: readonly string[] = [
  // These import modules of the reader's own project, or Express.
  'docs-frameworks.md-2.js(3,',
  'docs-frameworks.md-2.js(4,',
  'docs-frameworks.md-3.js(4,',
  'docs-frameworks.md-4.js(5,',
  'docs-frameworks.md-5.js(3,',
  'docs-replicated-store.md-3.js(3,',
  'docs-replicated-writes.md-2.js(9,',
  'docs-replicated-writes.md-3.js(2,',
  'docs-replicated-writes.md-3.js(3,',
  'docs-replicated-writes.md-3.js(4,',
  'docs-replicated-writes.md-4.js(2,',
  'docs-replicated-writes.md-4.js(3,',
  'docs-replicated-writes.md-4.js(4,',
  'docs-streams.md-2.js(8,',
  'docs-streams.md-2.js(9,',
  // Without an annotation, the inferred type is too narrow or too wide, such as `never[]` for an empty array.
  'docs-custom-storage.md-2.js(11,',
  'docs-custom-storage.md-2.js(14,',
  'docs-custom-storage.md-2.js(15,',
  'docs-frameworks.md-6.js(16,',
  'docs-getting-started.md-2.js(7,',
  'docs-reference-membership.md-1.js(22,',
  'docs-sharding.md-1.js(18,',
  'docs-sharding.md-2.js(25,',
  'docs-sharding.md-5.js(27,',
  'examples-failover-README.md-1.js(3,',
  'failover/src/ticket-office.js(26,',
  'job-runner/src/nightly-job.js(46,',
  // Node.js declares that an environment variable, a request's URL or a server's address may be missing.
  'samples/README.md-2.js(26,',
  'docs-replicated-writes.md-2.js(18,',
  'docs-sharding.md-2.js(24,',
  'packages-lease-README.md-6.js(4,',
  'packages-lease-README.md-7.js(6,',
  'packages-lease-README.md-9.js(4,',
  'feature-flags/src/flag-service.js(53,',
  'feature-flags/src/flag-service.js(73,',
  'feature-flags/src/flag-service.js(75,',
  'ingesters/src/distributor.js(30,',
  'ingesters/src/member.js(17,',
  'replicated-store/src/server.js(21,',
  'socket.io-chat/src/server.js(23,',
  'socket.io-chat/src/server.js(24,',
  // The type of `callbackify` omits the arguments that its function ignores.
  'docs-streams.md-2.js(24,',
]

/** One fragment uses a class of an example. The import comes last, so that the lines keep their numbers. */
const withImports = (code: string): string =>
  code.includes('new TicketOffice(')
    ? `${code}import { TicketOffice } from '../examples/failover/src/ticket-office.js'\n`
    : code

/** Type-checks files as a strict project of a user does, and returns the first line of each error. */
async function typeErrors(name: string, include: readonly string[], options = {}): Promise<string[]> {
  const project = join(FOLDER, `tsconfig.${name}.json`)
  const compilerOptions = { noUncheckedIndexedAccess: false, ...options }
  writeFileSync(project, JSON.stringify({ extends: join(root, 'tsconfig.base.json'), compilerOptions, include }))
  const args = [join(root, 'node_modules/typescript7/bin/tsc'), '-p', project, '--pretty', 'false', '--singleThreaded']
  try {
    await promisify(execFile)(process.execPath, args, { cwd: FOLDER, timeout: 250_000, killSignal: 'SIGKILL' })
    return []
  } catch (error) {
    const errors = (error as { stdout?: string }).stdout?.match(/^.*error TS\d+:.*$/gm)
    if (!errors) throw error
    return errors
  }
}

beforeAll(() => {
  mkdirSync(join(FOLDER, 'samples'), { recursive: true })
  for (const { file, code } of SAMPLES) writeFileSync(join(FOLDER, 'samples', file), withImports(code))
})

it('the released manual has TypeScript and JavaScript samples', () => {
  const count = (extension: string) => SAMPLES.filter(({ file }) => file.endsWith(extension)).length
  expect(count('.ts')).toBeGreaterThan(20)
  expect(count('.js')).toBeGreaterThan(10)
})

it('the TypeScript samples type-check', async () => {
  expect(await typeErrors('typescript', ['samples/*.ts'])).toEqual([])
})

it('the JavaScript samples and the examples type-check', async () => {
  // As a declaration file, it would not be checked, and a name that is no longer exported would become `any`.
  writeFileSync(join(FOLDER, 'context.ts'), `export {}\ndeclare global {${FRAGMENT_CONTEXT}}`)
  const options = { allowJs: true, checkJs: true, useUnknownInCatchVariables: false }
  const all = await typeErrors('javascript', ['context.ts', 'samples/*.js', 'examples/*/src/*.js'], options)
  const errors = all.filter((line) => !IMPLICIT_ANY.test(line))
  expect(errors.filter((line) => !UNRELATED_ERRORS.some((place) => line.includes(place)))).toEqual([])
  // After a syntax error the compiler checks no types. These errors show that it did.
  expect(UNRELATED_ERRORS.filter((place) => !errors.some((line) => line.includes(place)))).toEqual([])
})
