// The samples and examples of each release must type-check against the current packages, and each ```ts sample must run
// and exit with status 0. A ```js sample is a fragment, needs a server or runs until it is stopped, so this file only
// type-checks it.
import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { bundling } from '../../docs/test/bundling.ts'
import { nightlyOnly } from '../../vitest.runs.ts'
import { checkoutRoot, git, RELEASED_COMMITS, RELEASES, type Release } from '../kit/releases.ts'
import { folderOf } from './extract.ts'

const root = checkoutRoot()

/** Names that fragments take from the text around them. */
const FRAGMENT_CONTEXT = `
declare const node: import('@hearsay/node').HearsayNode
declare const createNode: typeof import('@hearsay/node').createNode
declare const lastWriterMap: typeof import('@hearsay/node').lastWriterMap
declare const admin: ReturnType<typeof import('@hearsay/admin').createAdmin>
declare const requestListener: typeof import('@hearsay/admin').requestListener
declare const leases: ReturnType<typeof import('@hearsay/lease').createLeases>
declare const shardedState: typeof import('@hearsay/sharding').shardedState
declare const postgresStorage: typeof import('@hearsay/sharding').postgresStorage
declare const machine: import('@hearsay/membership').Machine
declare const input: Parameters<typeof machine.handle>[0]
declare const now: number
declare const nodeSystem: typeof import('@hearsay/membership').nodeSystem
declare const tcpTransport: typeof import('@hearsay/transport').tcpTransport
declare const udpTcpTransport: typeof import('@hearsay/transport').udpTcpTransport
declare const world: import('@hearsay/simulator').World
declare const network: ReturnType<typeof import('@hearsay/transport').memoryNetwork>
declare const TicketOffice: typeof import('../examples/failover/src/ticket-office.js').TicketOffice
declare const ring: ReturnType<typeof node.ring>
declare const pool: import('pg').Pool
declare const createServer: typeof import('node:http').createServer
declare const rateLimit: typeof import('express-rate-limit').rateLimit
declare const describe: typeof import('node:test').describe
declare const it: typeof import('node:test').it
// The reader's own code.
declare const app: any, doTheJob: any, myState: any, myTransport: any, myType: any, postgres: any, rooms: any, Y: any
declare const accountId: string, charge: any, limit: number, limiter: any, path: string, payment: any, thumbnail: any
`

/** Errors that say only that JavaScript has no type annotations. */
const IMPLICIT_ANY = /: error TS70(05|06|08|17|19|31|34|53):/

/**
 * Lines of JavaScript that fail a strict check because of the types of Node.js or of a client library, with any version
 * of ours.
 */
const UNRELATED_ERRORS: Readonly<Record<Release, readonly string[]>> = {
  '607bccd': ['flag-service.js(39,', 'flag-service.js(58,', 'flag-service.js(60,'],
  '46ded5b': [
    'flag-service.js(39,',
    'flag-service.js(58,',
    'flag-service.js(60,',
    'socket.io-chat/src/server.js(16,',
    'socket.io-chat/src/server.js(17,',
    'packages-lease-README.md-4.js(6,',
    'packages-lease-README.md-6.js(4,',
  ],
  addca39: [
    'flag-service.js(39,',
    'flag-service.js(58,',
    'flag-service.js(60,',
    // JavaScript widens the option `onCrash: 'retry'` in a variable to `string`.
    'nightly-job.js(40,',
    'socket.io-chat/src/server.js(17,',
    'socket.io-chat/src/server.js(18,',
    'README.md-1.js(19,',
    'packages-lease-README.md-5.js(4,',
    'packages-lease-README.md-6.js(6,',
    'packages-lease-README.md-8.js(4,',
    'packages-socket.io-adapter-README.md-1.js(8,',
    'packages-socket.io-adapter-README.md-2.js(6,',
  ],
  ac46a89: [
    'flag-service.js(39,',
    'flag-service.js(58,',
    'flag-service.js(60,',
    'nightly-job.js(40,',
    // JavaScript does not declare the type of a method's argument, or of a request's body.
    'rooms/src/server.js(55,',
    'docs-getting-started.md-2.js(7,',
    'rooms/src/server.js(60,',
    'rooms/src/server.js(71,',
    'socket.io-chat/src/server.js(17,',
    'socket.io-chat/src/server.js(18,',
    'README.md-1.js(23,',
    'README.md-1.js(24,',
    'packages-lease-README.md-5.js(4,',
    'packages-lease-README.md-6.js(6,',
    'packages-lease-README.md-8.js(4,',
    'packages-socket.io-adapter-README.md-1.js(8,',
    'packages-socket.io-adapter-README.md-2.js(6,',
  ],
  '9c2d927': [
    'flag-service.js(39,',
    'flag-service.js(58,',
    'flag-service.js(60,',
    'nightly-job.js(46,',
    'docs-getting-started.md-2.js(7,',
    'socket.io-chat/src/server.js(17,',
    'socket.io-chat/src/server.js(18,',
    'README.md-1.js(23,',
    'README.md-1.js(24,',
    'packages-lease-README.md-5.js(4,',
    'packages-lease-README.md-6.js(6,',
    'packages-lease-README.md-8.js(4,',
    'packages-socket.io-adapter-README.md-1.js(8,',
    'packages-socket.io-adapter-README.md-2.js(6,',
  ],
  '8a3fc914': [
    // An empty array without a type annotation is `never[]`.
    'docs-sharding.md-1.js(14,',
    'flag-service.js(39,',
    'flag-service.js(58,',
    'flag-service.js(60,',
    'nightly-job.js(46,',
    'docs-getting-started.md-2.js(7,',
    'socket.io-chat/src/server.js(17,',
    'socket.io-chat/src/server.js(18,',
    'README.md-1.js(23,',
    'README.md-1.js(24,',
    'packages-lease-README.md-5.js(4,',
    'packages-lease-README.md-6.js(6,',
    'packages-lease-README.md-8.js(4,',
    'packages-socket.io-adapter-README.md-1.js(8,',
    'packages-socket.io-adapter-README.md-2.js(6,',
  ],
  '459834f2': [
    // An empty array without a type annotation is `never[]`.
    'docs-sharding.md-1.js(19,',
    // A destructured parameter without a type annotation has exactly the properties that it names.
    'docs-sharding.md-7.js(10,',
    'docs-sharding.md-7.js(13,',
    'docs-sharding.md-7.js(14,',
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
  ],
  c45f64cc: [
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
    'docs-members.md-3.js(21,',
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
  ],
}

interface Sample {
  readonly title: string
  readonly file: string
  readonly code: string
}

function samplesOf(release: Release): readonly Sample[] {
  const pages = String(git('ls-tree', '-r', '--name-only', RELEASED_COMMITS[release]))
    .split('\n')
    .filter((file) => /^docs\/.*\.md$|(^|\/)README\.md$/.test(file))
  return pages.flatMap((page) =>
    Array.from(
      readFileSync(join(folderOf(release), page), 'utf8').matchAll(/^```([jt]s)\n([\s\S]*?)^```$/gm),
      ([, language, code = ''], index) => ({
        title: `${page}, sample ${index + 1}`,
        file: `${page.replaceAll('/', '-')}-${index + 1}.${language}`,
        code,
      }),
    ),
  )
}

const SAMPLES = new Map(RELEASES.map((release) => [release, samplesOf(release)]))

/** A program with the same text in a later release is checked there. */
const isRepeatedLater = (release: Release, { code }: Sample): boolean =>
  RELEASES.slice(RELEASES.indexOf(release) + 1).some((later) =>
    SAMPLES.get(later)!.some((sample) => sample.code === code && sample.file.endsWith('.ts')),
  )

const runNode = (args: readonly string[], cwd: string) =>
  promisify(execFile)(process.execPath, args, { cwd, timeout: 250_000, killSignal: 'SIGKILL' })

/** Type-checks files of a folder as a strict project of a user does, and returns the first line of each error. */
async function typeErrors(folder: string, name: string, include: readonly string[], options = {}): Promise<string[]> {
  const project = join(folder, `tsconfig.${name}.json`)
  const compilerOptions = { noUncheckedIndexedAccess: false, ...options }
  writeFileSync(project, JSON.stringify({ extends: join(root, 'tsconfig.base.json'), compilerOptions, include }))
  try {
    await runNode([join(root, 'node_modules/typescript7/bin/tsc'), '-p', project, '--pretty', 'false'], folder)
    return []
  } catch (error) {
    const errors = (error as { stdout?: string }).stdout?.match(/^.*error TS\d+:.*$/gm)
    if (!errors) throw error
    return errors
  }
}

// One sample sends a packet to the default gossip port, where a real member may be listening. It goes to this socket
// instead.
const sink = createSocket('udp4')
beforeAll(async () => {
  await once(sink.bind(0, '127.0.0.1'), 'listening')
})
afterAll(() => void sink.close())
const sendingToSink = (code: string): string =>
  code.replace(", 7946, '127.0.0.1')", `, ${sink.address().port}, '127.0.0.1')`)

/** The next release repeats nearly all samples of 8a3fc914. */
const CHECKED = RELEASES.flatMap((release): Release[] => (release === '8a3fc914' ? nightlyOnly(release) : [release]))

describe.each(CHECKED)('the documentation of release %s', (release) => {
  const folder = join(folderOf(release), 'samples')
  const samples = SAMPLES.get(release)!
  const programs = samples.filter(({ file }) => file.endsWith('.ts'))
  const distinct = programs.filter((sample) => !isRepeatedLater(release, sample))

  beforeAll(() => {
    mkdirSync(folder, { recursive: true })
    for (const { file, code } of samples) writeFileSync(join(folder, file), sendingToSink(code))
    writeFileSync(join(folder, 'context.d.ts'), FRAGMENT_CONTEXT)
  })

  it('has TypeScript and JavaScript samples', () => {
    expect(programs.length).toBeGreaterThan(20)
    expect(samples.length - programs.length).toBeGreaterThan(10)
  })

  if (distinct.length > 0)
    it.concurrent('the TypeScript samples type-check', async () => {
      const files = distinct.map(({ file }) => file)
      expect(await typeErrors(folder, 'typescript', files)).toEqual([])
    })

  it.concurrent('the JavaScript samples and the examples type-check', async () => {
    const files = ['*.js', 'context.d.ts', '../examples/*/src/*.js']
    const options = { allowJs: true, checkJs: true, useUnknownInCatchVariables: false }
    const errors = (await typeErrors(folder, 'javascript', files, options)).filter((line) => !IMPLICIT_ANY.test(line))
    const unrelated = UNRELATED_ERRORS[release]
    expect(errors.filter((line) => !unrelated.some((place) => line.includes(place)))).toEqual([])
    // After a syntax error the compiler checks no types. These errors show that it did.
    expect(unrelated.filter((place) => !errors.some((line) => line.includes(place)))).toEqual([])
  })

  it.concurrent.each(
    release === RELEASES.at(-1) ? distinct : [...distinct.slice(0, 1), ...nightlyOnly(...distinct.slice(1))],
  )('$title runs', async ({ file }) => {
    const outfile = join(folder, 'bundle', `${file}.mjs`)
    await build({ ...bundling, entryPoints: [join(folder, file)], outfile })
    expect(await runNode([outfile], folder).then(() => 'status 0', String)).toBe('status 0')
  })
})
