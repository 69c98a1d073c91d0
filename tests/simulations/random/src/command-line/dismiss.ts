import type { ChildProcess } from 'node:child_process'

/**
 * Kills a worker that has delivered its last result. Left to exit by itself, a Node.js 20 process occasionally
 * deadlocks during shutdown.
 */
export const dismiss = (worker: ChildProcess): void => void worker.kill('SIGKILL')
