// Goal: the JavaScript samples of docs/map.md do what the page says. Method: each is bundled unmodified, and run as a
// process. docs/test/readme.test.ts runs those in TypeScript.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { build } from 'esbuild'
import { afterAll, expect, it, onTestFinished } from 'vitest'

const page = readFileSync(join(import.meta.dirname, '../../../../docs/map.md'), 'utf8')
const [server, migration, withFile, ...untested] = Array.from(
  page.matchAll(/^```js\n(.*?)^```$/gms),
  ([, code]) => code!,
)
const folder = mkdtempSync(join(tmpdir(), 'hearsay-map-page-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

async function bundle(name: string, contents: string): Promise<string> {
  const outfile = join(folder, name)
  await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  })
  return outfile
}

it('the page has no further sample in JavaScript', () => expect(untested).toEqual([]))

it('a session starts on one process, and continues on a second after the first has stopped', async () => {
  const [program, { first }] = await Promise.all([bundle('server.mjs', server!), freeRange(4)])
  let cookie = ''
  async function start(port: number, seeds: NodeJS.ProcessEnv) {
    const env = { SESSION_SECRET: 'secret', PORT: String(port), GOSSIP_PORT: String(port + 1), ...seeds }
    const child = spawn(process.execPath, [program], { env, stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const exited = once(child, 'exit')
    expect(String(await Promise.race([once(child.stdout, 'data'), exited]))).toMatch(/^Open /)
    async function visit(): Promise<string> {
      const response = await fetch(`http://127.0.0.1:${port}`, { headers: { cookie } })
      cookie ||= response.headers.get('set-cookie')!.split(';')[0]!
      return response.text()
    }
    return { visit, stop: () => child.kill('SIGINT') && exited }
  }
  const one = await start(first, {})
  expect([await one.visit(), await one.visit()]).toEqual(['1 views\n', '2 views\n'])
  const two = await start(first + 2, { SEEDS: `127.0.0.1:${first + 1}` })
  expect(await two.visit()).toBe('3 views\n')
  expect(await one.stop()).toEqual([0, null])
  expect(await two.visit()).toBe('4 views\n')
  expect(await two.stop()).toEqual([0, null])
})

it('the copy from Redis keeps a session whose stored cookie is outdated', async () => {
  // A stand-in for the client, with what connect-redis leaves after it has extended only the TTL.
  const before = `import { replicatedMap, sessionStore } from '@hearsay/map'
    import { createNode, memoryNetwork } from '@hearsay/node'
    import session from 'express-session'
    const redis = {
      scanIterator: () => [['sess:id']],
      get: async () => JSON.stringify({ cookie: { expires: new Date(0) }, user: 'guest-1' }),
      pTTL: async () => 600_000,
    }
    const node = await createNode({ transport: memoryNetwork() })
    const store = sessionStore(session, await replicatedMap(node, 'sessions'))\n`
  const after = `console.log((await store.get('id'))?.user)
    await node.leave()`
  const program = await bundle('migration.mjs', before + migration + after)
  expect(await promisify(execFile)(process.execPath, [program])).toEqual({ stdout: 'guest-1\n', stderr: '' })
})

it('a map in a file outlasts its only process', async () => {
  const count = `const runs = ((await sessions.get('runs')) ?? 0) + 1
    await sessions.set('runs', runs)
    console.log(runs)
    await node.leave()`
  const [program, { first }] = await Promise.all([bundle('file.mjs', withFile + count), freeRange(1)])
  const run = () =>
    promisify(execFile)(process.execPath, [program], { cwd: folder, env: { GOSSIP_PORT: String(first) } })
  expect([await run(), await run()]).toEqual(['1\n', '2\n'].map((stdout) => ({ stdout, stderr: '' })))
})
