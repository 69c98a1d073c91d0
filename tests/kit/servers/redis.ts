/** A Redis of its own for each test file, without persistence unless told otherwise. */
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../processes/free-port.mjs'
import { HOST, programOf, ServerProcess, temporaryFolder } from '../processes/programs.ts'

export const redisServer = programOf('redis-server', { debian: ['redis-server'] })

export async function startRedis(...options: readonly string[]): Promise<ServerProcess> {
  const port = await freePort()
  const folder = temporaryFolder()
  const args = ['--port', String(port), '--bind', HOST, '--dir', folder, '--save', '', ...options]
  return new ServerProcess({ file: redisServer, args, port }).start()
}

/** Waits one lease duration, for which a freshly started Redis grants no lease. */
export const untilItGivesLeases = (durationMs: number): Promise<void> => sleep(durationMs + 2000)
