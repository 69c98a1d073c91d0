// Goal: the samples and examples of the release type-check against the current packages. Method: one run of the
// compiler for each language.
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, it } from 'vitest'
import { checkoutRoot } from '../../kit/releases.ts'
import { FOLDER } from './extract.ts'
import { SAMPLES } from './samples.ts'

const root = checkoutRoot()

/** Names that fragments take from the text around them. */
const FRAGMENT_CONTEXT = `
const node: import('@hearsay/node').HearsayNode
const createNode: typeof import('@hearsay/node').createNode
const lastWriterMap: typeof import('@hearsay/node').lastWriterMap
const admin: ReturnType<typeof import('@hearsay/admin').createAdmin>
const requestListener: typeof import('@hearsay/admin/node').requestListener
const leases: ReturnType<typeof import('@hearsay/lease').createLeases>
const shardedState: typeof import('@hearsay/sharding').shardedState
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
// The reader's own code.
const app: any, doTheJob: any, myState: any, myTransport: any, myType: any, postgres: any, rooms: any, Y: any
const accountId: string, charge: any, limit: number, limiter: any, path: string, payment: any, thumbnail: any
`

/** Errors that say only that JavaScript has no type annotations. */
const IMPLICIT_ANY = /: error TS70(05|06|08|17|19|31|34|53):/

/**
 * Lines of JavaScript that fail a strict check because of the types of Node.js or of a client library, with any version
 * of ours.
 */
const UNRELATED_ERRORS: readonly string[] = [
  // An empty array without a type annotation is `never[]`.
  'docs-sharding.md-1.js(19,',
  'docs-sharding.md-2.js(26,',
  // A destructured parameter without a type annotation has exactly the properties that it names.
  'docs-custom-storage.md-2.js(10,',
  'docs-custom-storage.md-2.js(13,',
  'docs-custom-storage.md-2.js(14,',
  // These import modules of the reader's own project.
  'docs-frameworks.md-1.js(3,',
  'docs-frameworks.md-4.js(3,',
  'docs-frameworks.md-5.js(16,',
  'docs-reference-membership.md-1.js(21,',
  'docs-sharding.md-2.js(25,',
  'flag-service.js(39,',
  'flag-service.js(58,',
  'flag-service.js(60,',
  'nightly-job.js(46,',
  'docs-getting-started.md-2.js(7,',
  'socket.io-chat/src/server.js(17,',
  'socket.io-chat/src/server.js(18,',
  'README.md-1.js(24,',
  'packages-lease-README.md-5.js(4,',
  'packages-lease-README.md-6.js(6,',
  'packages-lease-README.md-8.js(4,',
  'packages-socket.io-adapter-README.md-1.js(8,',
  'packages-socket.io-adapter-README.md-2.js(6,',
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
