/** A PostgreSQL server of a test, and PgBouncer in front of it. */
import { execFile } from 'node:child_process'
import { chownSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { freePort } from '../processes/free-port.mjs'
import { HOST, programOf, ServerProcess, temporaryFolder } from '../processes/programs.ts'
import { clockIn } from './clock.ts'

export const USER = 'postgres'
const isRoot = process.getuid?.() === 0
/** Neither server runs as root. */
const NOBODY = 65534
const asNobody = ['--reuid', `${NOBODY}`, '--regid', `${NOBODY}`, '--clear-groups']
const command = (file: string, args: readonly string[]): readonly [string, readonly string[]] =>
  isRoot ? ['setpriv', [...asNobody, file, ...args]] : [file, args]

function folderOfServer(): string {
  const folder = temporaryFolder()
  if (isRoot) chownSync(folder, NOBODY, NOBODY)
  return folder
}

/** Connects to a server of a test. What it does after an error is up to the test. */
export function poolOf(port: number, options: pg.PoolConfig = {}): pg.Pool {
  const pool = new pg.Pool({ host: HOST, port, user: USER, database: 'postgres', ...options })
  pool.on('error', () => {})
  return pool
}

const run = promisify(execFile)
const source = { debian: ['postgresql-15'] }

/** Starts a PostgreSQL server. `env` applies only to the server process. */
export function startPostgres(
  settings: Readonly<Record<string, string>> = {},
  env: Readonly<Record<string, string>> = {},
): Promise<ServerProcess> {
  return startWith('initdb', ['-U', USER, '-A', 'trust', '-E', 'UTF8'], settings, env)
}

/** Starts an asynchronous standby of the server at `primaryPort`. */
export const startStandby = (primaryPort: number): Promise<ServerProcess> =>
  startWith('pg_basebackup', ['-h', HOST, '-p', `${primaryPort}`, '-U', USER, '-R', '-c', 'fast'])

/** Starts a server whose data directory is created by `program`. */
async function startWith(
  program: string,
  options: readonly string[],
  settings: Readonly<Record<string, string>> = {},
  env: Readonly<Record<string, string>> = {},
): Promise<ServerProcess> {
  const postgres = programOf('postgres', source)
  const folder = folderOfServer()
  const data = join(folder, 'data')
  const [file, args] = command(programOf(program, source), ['-D', data, '--no-sync', ...options])
  await run(file, args, { cwd: folder })
  const port = await freePort()
  const all = { listen_addresses: HOST, unix_socket_directories: folder, max_connections: '500', ...settings }
  const given = Object.entries(all).flatMap(([name, value]) => ['-c', `${name}=${value}`])
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  const [server, serverArgs] = command('env', [...variables, postgres, '-D', data, '-p', `${port}`, ...given])
  const running = await new ServerProcess({ file: server, args: serverArgs, port }).start()
  await answers(port)
  return running
}

/** A server whose clock can be set, by a number of hours. */
export async function startWithClock(): Promise<{ server: ServerProcess; setBy: (hours: number) => void }> {
  const { env, setBy } = clockIn(folderOfServer())
  return { server: await startPostgres({}, env), setBy }
}

/** A pooler that gives each transaction another connection. */
export async function startPgBouncer(serverPort: number): Promise<ServerProcess> {
  const pgbouncer = programOf('pgbouncer', { debian: ['pgbouncer'] })
  const folder = folderOfServer()
  const port = await freePort()
  const file = join(folder, 'pgbouncer.ini')
  const lines = [
    '[databases]',
    `* = host=${HOST} port=${serverPort} user=${USER}`,
    '[pgbouncer]',
    `listen_addr = ${HOST}`,
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'default_pool_size = 5',
    // The pools of earlier tests keep idle connections for 10 s, so a fast run exceeds the default of 100.
    'max_client_conn = 500',
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  const [server, args] = command(pgbouncer, [file])
  return new ServerProcess({ file: server, args, port }).start()
}

/** Waits until the server accepts statements, which is slightly after its port opens. */
export async function answers(port: number): Promise<void> {
  const pool = poolOf(port, { max: 1 })
  for (;;) {
    try {
      await pool.query('SELECT 1')
      return await pool.end()
    } catch (error) {
      // The server is starting up.
      if ((error as { code?: string }).code !== '57P03') throw error
    }
  }
}
