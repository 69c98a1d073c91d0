// Each README starts with a program that uses its package's main export. Those in `ts` blocks run with all other
// samples.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { withSourceModule } from '@hearsay/test-kit/processes/typescript.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { installAsReadmeSays } from './readme-alone.mjs'
import { runAsync } from './run-async.mjs'
import { typecheckProgram } from './stranger.mjs'

/**
 * What each first program must call. The daemon's README starts with commands, which apps/daemon/test/manual.test.ts
 * runs.
 */
const mainCalls = {
  admin: 'createAdmin',
  cli: 'runCli',
  config: 'parseConfig',
  discovery: 'new SeedJoiner',
  encoding: 'new FieldWriter',
  etcd: 'createEtcdClient',
  http: 'routeToOwner',
  kv: 'new KvStore',
  lease: 'createLeases',
  map: 'replicatedMap',
  membership: 'new Memberlist',
  messaging: 'new Messaging',
  node: 'createNode',
  persistence: 'new DataDir',
  ring: 'ringDesc.decode',
  'ring-stores': 'etcdRingStore',
  runtime: 'new EventStream',
  serf: 'new Serf',
  sharding: 'shardedState',
  simulator: 'new Cluster',
  'socket.io-adapter': 'createAdapter',
  transport: 'memoryNetwork',
  wire: 'decodePacket',
}
/** Programs that need etcd, and what they print. */
const withEtcd = { etcd: 'hello\n', 'ring-stores': 'worker-1\n' }
/**
 * Programs with third-party dependencies, run by tests/programs/databases/test/schedulers.test.ts and the adapter's
 * readme.test.ts.
 */
const runElsewhere = ['lease', 'socket.io-adapter']

/** `installInto` installs a package in a folder. */
export async function checkFirstPrograms(folder, packages, installInto) {
  const programs = packages
    .filter(({ name }) => name !== '@hearsay/daemon')
    .map(({ name, folder: source }) => {
      const [, language, code = ''] =
        /^```([tj]s)\n([\s\S]*?)^```$/m.exec(readFileSync(join(source, 'README.md'), 'utf8')) ?? []
      return { name: name.split('/')[1], source, language, code }
    })
  await check("each README starts with a program that uses its package's main export", () => {
    for (const { name, language, code } of programs) {
      assert.match(code, new RegExp(`\\b${mainCalls[name]}[(<]`), `${name} does not call ${mainCalls[name]}`)
      assert(
        language === 'ts' || name in withEtcd || runElsewhere.includes(name),
        `nothing runs the program of ${name}`,
      )
    }
  })
  await check('the first programs of etcd and ring-stores run against etcd', () =>
    withSourceModule(join(root, 'tests/kit/servers/etcd.ts'), async ({ startEtcd, urlOf }) => {
      const server = await startEtcd()
      try {
        for (const { name, source, code } of programs.filter(({ name }) => name in withEtcd)) {
          const home = join(folder, name)
          installAsReadmeSays(home, join(source, 'README.md'), installInto)
          writeFileSync(join(home, 'first.mjs'), code)
          typecheckProgram(home, 'first.mjs')
          assert.equal(
            await runAsync(process.execPath, ['first.mjs'], home, { ETCD_ENDPOINTS: urlOf(server) }),
            withEtcd[name],
          )
        }
      } finally {
        await server.stop()
      }
    }),
  )
}
