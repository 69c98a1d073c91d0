// The sharding guide's deadlines, as they are printed, in real processes that are replaced or killed.
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { USER } from '@hearsay/test-kit/servers/postgres.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { usePostgres } from '../src/postgres-fixture.ts'

const AUCTION_COUNT = 100
/** The deadlines are spread over this time, so that some pass during the fault and others after it. */
const SPREAD_MS = 20_000

const createDatabase = usePostgres()
const guide = readFileSync(join(import.meta.dirname, '../../../../docs/sharding.md'), 'utf8')
const blocks = Array.from(guide.matchAll(/^```\w+\n(.*?)^```$/gms), ([, code]) => code!)
const blockWith = (text: string): string => blocks.find((code) => code.includes(text))!

/** Inside the package, so that it finds `pg`. */
const programFile = join(import.meta.dirname, `../node_modules/.deadlines-${process.pid}.mjs`)
const PROGRAM = `
import { createNode } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import pg from 'pg'

const [connectionString, ...join] = process.argv.slice(2)
const pool = new pg.Pool({ connectionString })
const node = await createNode({ bindAddress: '${HOST}', bindPort: 0, join })
${blockWith('closeIfDue')}
process.on('message', async (deadlines) => {
  await Promise.all(deadlines.map((atMs, index) => auctions.for('lot-' + index).open(new Date(atMs))))
  process.send('opened')
})
process.on('SIGTERM', async () => {
  isStopping = true
  await polling
  await node.leave()
  await pool.end()
  process.disconnect()
})
process.send(node.address)
`
const LOG_CLOSINGS = `
  CREATE TABLE closings (id text, is_due boolean);
  CREATE FUNCTION log_closing() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO closings VALUES (NEW.id, NEW.closes_at <= clock_timestamp()); RETURN NULL; END $$;
  CREATE TRIGGER log AFTER UPDATE ON auctions FOR EACH ROW WHEN (NEW.status = 'closed') EXECUTE FUNCTION log_closing()`

beforeAll(async () => {
  await build({
    stdin: { contents: PROGRAM, resolveDir: import.meta.dirname },
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    external: ['pg'],
    outfile: programFile,
    logLevel: 'error',
  })
})
afterAll(() => rmSync(programFile, { force: true }))

interface Host {
  readonly child: ChildProcess
  readonly address: string
}
type Start = (seed?: Host) => Promise<Host>

async function stop({ child }: Host, signal: NodeJS.Signals): Promise<void> {
  child.kill(signal)
  expect(await once(child, 'exit')).toEqual(signal === 'SIGKILL' ? [null, signal] : [0, null])
}

async function deploy(hosts: readonly Host[], start: Start): Promise<void> {
  for (const host of hosts) {
    await start(host)
    await stop(host, 'SIGTERM')
  }
}

async function killAll(hosts: readonly Host[], start: Start): Promise<void> {
  await Promise.all(hosts.map((host) => stop(host, 'SIGKILL')))
  await start()
}

it.each<[string, typeof deploy]>([
  ['a kill -9 of one host', (hosts: readonly Host[]) => stop(hosts[0]!, 'SIGKILL')],
  ...nightlyOnly<[string, typeof deploy]>(
    ['a deploy that replaces every host', deploy],
    ['a kill -9 of every host', killAll],
  ),
])('each of 100 deadlines fires once, and not early, after %s', async (_, fault) => {
  const database = await createDatabase(blockWith('CREATE TABLE auctions') + LOG_CLOSINGS)
  const url = `postgres://${USER}@${HOST}:${database.port}/${database.name}`
  const start: Start = async (seed) => {
    const child = fork(programFile, seed ? [url, seed.address] : [url], { execArgv: [] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const [address] = await Promise.race([once(child, 'message'), once(child, 'exit')])
    expect(address).toContain(HOST)
    return { child, address }
  }
  const first = await start()
  const hosts = [first, await start(first)]
  first.child.send(Array.from({ length: AUCTION_COUNT }, (_, at) => Date.now() + (SPREAD_MS * at) / AUCTION_COUNT))
  await once(first.child, 'message')

  await fault(hosts, start)

  const statuses = () => database.column('SELECT status FROM auctions')
  await expect.poll(statuses).toEqual(Array(AUCTION_COUNT).fill('closed'))
  expect(await database.column('SELECT is_due FROM closings')).toEqual(Array(AUCTION_COUNT).fill(true))
})
