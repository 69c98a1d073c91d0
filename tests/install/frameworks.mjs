// Runs the manual's servers for Express, Fastify, Hono, Socket.IO and NestJS, and its Jest configuration. The tests add
// only the routes that shutdown.mjs needs.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { codeBlock, LOOPBACK_OPTIONS, replaced, sample, samples, writeFiles } from './framework-samples.mjs'
import { assertLeaves, RESPOND } from './shutdown.mjs'

/** The packages that {@link checkFrameworks} needs besides ours. */
export const FRAMEWORK_PACKAGES = [
  ...['express@5', 'fastify@5', 'hono@5', '@hono/node-server@2', 'socket.io@4'],
  ...['common', 'core', 'platform-express', 'testing'].map((name) => `@nestjs/${name}@12`),
  // ts-jest does not support TypeScript 7.
  ...['typescript@6', 'jest@30', 'ts-jest@29', '@types/jest@30', '@types/node@26'],
]

const helpers = `import { shardedState } from '@hearsay/sharding'
const hostVisits = (node) =>
  shardedState(node, 'visits', { load: () => ({ count: 0 }), methods: { add: (page) => ++page.count } })
${RESPOND}`

const withVisits = (code) => `${helpers}\nconst visits = await hostVisits(node)\n${code}`

const handlers = {
  Express: 'async ({ params }, response) => response.send(await respond(visits, params.route, params.key))',
  Fastify: '({ params }) => respond(visits, params.route, params.key)',
  Hono: `async (c) => c.text(await respond(visits, c.req.param('route'), c.req.param('key')))`,
}

/** Like a WebSocket, an upgraded connection is out of reach of `closeAllConnections()`. */
const holdUpgraded = (server) => `${server}.on('upgrade', () => {})
const { request } = await import('node:http')
request({ host: '127.0.0.1', port: process.env.PORT, headers: { connection: 'upgrade', upgrade: 'test' } })
  .on('error', () => {})
  .end()`

/** A plugin that fails the process if it is closed while the node could still save. */
const databasePlugin = `app.register(async (scope) => scope.addHook('onClose', async () => {
  if (node.member(node.name)?.status === 'alive') process.exitCode = 3
}))`

/** It shares untyped helpers with the other servers. The manual's files are checked in full. */
const appModule = `// @ts-nocheck
import { Controller, Inject, Module, Param, Post } from '@nestjs/common'
import { ClusterModule, NODE } from './cluster.module'
${helpers}

@Controller()
export class AppController {
  constructor(@Inject('visits') private readonly visits) {}

  @Post(':route/:key')
  post(@Param('route') route: string, @Param('key') key: string) {
    return respond(this.visits, route, key)
  }
}

@Module({
  imports: [ClusterModule],
  controllers: [AppController],
  providers: [{ provide: 'visits', inject: [NODE], useFactory: hostVisits }],
})
export class AppModule {}
`

const packagesSpec = `import '@hearsay/admin'
import '@hearsay/http'
import '@hearsay/lease'
import '@hearsay/sharding'
import '@hearsay/socket.io-adapter'
import { createNode, memoryNetwork } from '@hearsay/node'

test('a node starts and leaves', async () => {
  const node = await createNode({ transport: memoryNetwork() })
  expect(node.members()).toHaveLength(1)
  await node.leave()
}, 30_000)
`

const spec = `import { createNode, memoryNetwork } from '@hearsay/node'
import { Test } from '@nestjs/testing'
import { NODE } from './cluster.module'
import { AppController, AppModule } from './app.module'

test('the application counts visits', async () => {
  const module = await Test.createTestingModule({ imports: [AppModule] }).compile()
  const app = await module.createNestApplication().init()
  const visit = () => app.get(AppController).post('visits', 'home')
  expect(await Promise.all([visit(), visit()])).toEqual(['1', '2'])
  await app.close()
}, 30_000)

test('the node can be replaced by one without a port', async () => {
  ${codeBlock('docs/frameworks.md', 'const module = await Test')}
  expect(module.get(NODE).address).toBe('10.0.0.1:7946')
  await module.close()
}, 30_000)
`

/** The settings of a new NestJS project that affect how modules are compiled. */
const compilerOptions = {
  module: 'nodenext',
  moduleResolution: 'nodenext',
  resolvePackageJsonExports: true,
  target: 'es2023',
  esModuleInterop: true,
  isolatedModules: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  strict: true,
  skipLibCheck: true,
  outDir: 'dist',
}

/** @param {string} folder A project with {@link FRAMEWORK_PACKAGES} and the packages that `packagesSpec` imports. */
export async function checkFrameworks(folder) {
  await check('the NestJS application compiles', () => {
    writeFiles(folder, {
      ...samples('cluster.module.ts', 'jest.config.js'),
      'main.ts': replaced(sample('main.ts'), '}\nvoid', `${holdUpgraded('app.getHttpServer()')}\n}\nvoid`),
      'app.module.ts': appModule,
      'app.spec.ts': spec,
      'packages.spec.ts': packagesSpec,
      'tsconfig.json': JSON.stringify({ compilerOptions, files: ['main.ts'] }),
    })
    run(process.execPath, ['node_modules/typescript/bin/tsc'], folder)
  })

  const checkLeaves = (name, writeServer, options) =>
    check(`${name} finishes a request and leaves on SIGTERM, although another request is stuck`, () =>
      assertLeaves(folder, [writeServer(folder, name)], { hasStuckRequest: true, ...options }),
    )
  // These run concurrently, because each mostly waits for its deadline.
  await Promise.all(Object.keys(handlers).map((name) => checkLeaves(name, writeWithRoutes, { endsKeepAlive: true })))
  await Promise.all([
    checkLeaves('Socket.IO', writeSocketIo, { env: { CLUSTER_KEY: randomBytes(32).toString('base64') } }),
    checkLeaves('NestJS', () => 'dist/main.js', { status: null, endsKeepAlive: true }),
  ])

  const assertJestPasses = (count, nodeFlags, args) => {
    const jest = ['node_modules/jest/bin/jest.js', '--detectOpenHandles', '--json', '--cacheDirectory=.jest']
    const { numPassedTests, openHandles } = JSON.parse(run(process.execPath, [...nodeFlags, ...jest, ...args], folder))
    assert.deepEqual({ numPassedTests, openHandles }, { numPassedTests: count, openHandles: [] })
  }
  await check('Jest tests the NestJS application with the flag, and finds no open handle', () =>
    assertJestPasses(3, ['--experimental-vm-modules'], ['--config', JSON.stringify({ preset: 'ts-jest' })]),
  )
  await check("Jest converts the packages with the manual's configuration", () =>
    assertJestPasses(1, [], ['packages.spec.ts']),
  )
}

function writeWithRoutes(folder, name) {
  const file = `${name.toLowerCase()}.mjs`
  const routes = withVisits(`app.post('/:route/:key', ${handlers[name]})`)
  const [plugin, server] = name === 'Fastify' ? [databasePlugin, 'app.server'] : ['', 'server']
  const code = replaced(sample(file), '// Add your routes here.', `${routes}\n${plugin}`)
  writeFiles(folder, { [file]: replaced(code, 'await drain(', `${holdUpgraded(server)}\nawait drain(`) })
  return file
}

function writeSocketIo(folder) {
  const listener = `async ({ url }, response) => response.end(await respond(visits, ...url.split('/').slice(1)))`
  let code = codeBlock('packages/extensions/socket.io-adapter/README.md', 'import { createServer }')
  code = replaced(code, /join: \[.*\]/, LOOPBACK_OPTIONS)
  code = replaced(code, 'listen(3000)', `listen(process.env.PORT, '127.0.0.1')`)
  code = replaced(code, 'const httpServer = createServer()', withVisits(`const httpServer = createServer(${listener})`))
  writeFiles(folder, { 'socket-io.mjs': code })
  return 'socket-io.mjs'
}
