/** A worker pool: child processes run this same program, and process one seed at a time. */
import { type ChildProcess, fork } from 'node:child_process'
import { answer } from '../command-line/answer.ts'
import { dismiss } from '../command-line/dismiss.ts'

/** A request to a worker, as plain data. */
export interface SeedRequest<Options> {
  readonly seed: number
  readonly options: Options
}

/** A worker's response, as plain data. */
export interface SeedResponse<Result> {
  readonly seed: number
  readonly result: Result
}

/** The environment variable that marks a process as a worker. */
const WORKER = 'HEARSAY_SWARM_WORKER'

/** Whether this process is a worker. */
export const isWorker = (): boolean => process.env[WORKER] === '1' && process.send !== undefined

/** Serves requests until the parent disconnects. */
export function serve<Options, Result>(
  run: (request: SeedRequest<Options>) => Result | Promise<Result>,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const serveOne = async (request: SeedRequest<Options>): Promise<void> => {
      const response: SeedResponse<Result> = { seed: request.seed, result: await run(request) }
      answer(response)
    }
    process.on('message', (request: SeedRequest<Options>) => void serveOne(request).catch(reject))
    process.on('disconnect', () => resolve(0))
  })
}

/**
 * Distributes `requests` over `workers` processes of `program`, and reports each result as it arrives. The whole run
 * fails if a worker dies.
 */
export async function runPool<Options, Result>(
  program: { readonly file: string; readonly args: readonly string[] },
  workers: number,
  requests: Iterator<SeedRequest<Options>>,
  onResult: (response: SeedResponse<Result>) => void,
): Promise<void> {
  await Promise.all(Array.from({ length: workers }, () => runWorker(program, requests, onResult)))
}

async function runWorker<Options, Result>(
  { file, args }: { readonly file: string; readonly args: readonly string[] },
  requests: Iterator<SeedRequest<Options>>,
  onResult: (response: SeedResponse<Result>) => void,
): Promise<void> {
  const first = requests.next()
  if (first.done) return
  const worker: ChildProcess = fork(file, [...args], { env: { ...process.env, [WORKER]: '1' } })
  worker.send(first.value)
  await new Promise<void>((resolve, reject) => {
    const next = (): void => {
      const { value, done } = requests.next()
      if (done) dismiss(worker)
      else worker.send(value)
    }
    worker.on('message', (response: SeedResponse<Result>) => {
      onResult(response)
      next()
    })
    worker.on('error', reject)
    worker.on('exit', (code) =>
      worker.killed || code === 0 ? resolve() : reject(new Error(`a worker ended with status ${code}`)),
    )
  })
}
