import type { ChildProcess } from 'node:child_process'

/** Kills a worker whose results are no longer needed, whatever it is still doing. */
export const dismiss = (worker: ChildProcess): void => void worker.kill('SIGKILL')
