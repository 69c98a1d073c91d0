/** The PostgreSQL server of the benchmark. It is installed if it is missing. */
import { tmpdir } from 'node:os'
import type { ServerProcess } from '@hearsay/test-kit/processes/programs.ts'
import createRunFolder from '@hearsay/test-kit/processes/run-folder.ts'
import { poolOf, startPostgres } from '@hearsay/test-kit/servers/postgres.ts'

/** Calls `use` with a server that flushes each commit to disk, and then removes the server. */
export async function withPostgres<T>(use: (port: number, version: string) => Promise<T>): Promise<T> {
  const previous = tmpdir()
  const removeRunFolder = createRunFolder()
  let server: ServerProcess | undefined
  try {
    server = await startPostgres()
    const pool = poolOf(server.port)
    const { rows } = await pool.query<{ server_version: string }>('SHOW server_version')
    await pool.end()
    return await use(server.port, rows[0]!.server_version.split(' ')[0]!)
  } finally {
    await server?.stop('SIGINT')
    removeRunFolder()
    process.env.TMPDIR = previous
  }
}
