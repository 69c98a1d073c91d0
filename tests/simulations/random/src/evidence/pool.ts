/**
 * A process pool for experiments. An experiment registers its job at load time, and each worker loads the same file and
 * waits for parameters. A run is a pure function of its parameters, so the choice of process does not matter.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { answer } from '../command-line/answer.ts'
import { dismiss } from '../command-line/dismiss.ts'

const WORKER = 'HEARSAY_EXPERIMENT_WORKER'

type AnyJob = (parameters: never) => unknown
const jobs = new Map<string, AnyJob>()

/** A job that any worker process can run. */
export interface Job<Parameters, Result> {
  readonly name: string
  readonly run: (parameters: Parameters) => Result
}

/** Registers a job by name. Parameters and results must survive a structured clone. */
export function job<Parameters, Result>(
  name: string,
  run: (parameters: Parameters) => Result,
): Job<Parameters, Result> {
  jobs.set(name, run as AnyJob)
  return { name, run }
}

/**
 * Runs a job for each parameter set, and returns the results in order. With 0 `workers` it runs in-process. Calls
 * `done` after each run.
 */
export async function runAll<Parameters, Result>(
  { name, run }: Job<Parameters, Result>,
  all: readonly Parameters[],
  workers: number,
  done: (index: number, result: Result) => void = () => {},
): Promise<Result[]> {
  if (workers === 0 || all.length < 2) {
    return all.map((parameters, index) => {
      const result = run(parameters)
      done(index, result)
      return result
    })
  }
  const results = new Array<Result>(all.length)
  let next = 0
  await Promise.all(
    Array.from({ length: Math.min(workers, all.length) }, () =>
      lead(
        name,
        () => (next < all.length ? { index: next, parameters: all[next++] } : undefined),
        (index, result) => {
          results[index] = result as Result
          done(index, result as Result)
        },
      ),
    ),
  )
  return results
}

interface Task {
  readonly index: number
  readonly parameters: unknown
}

/** Starts one worker, and feeds it until no work is left. */
function lead(
  name: string,
  next: () => Task | undefined,
  done: (index: number, result: unknown) => void,
): Promise<void> {
  const child: ChildProcess = fork(fileURLToPath(import.meta.url), [], {
    env: { ...process.env, [WORKER]: name },
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    serialization: 'advanced',
  })
  return new Promise((resolve, reject) => {
    let finished = false
    const give = (): void => {
      const task = next()
      if (task) child.send(task)
      else {
        finished = true
        dismiss(child)
      }
    }
    child.on('message', ({ index, result, error }: { index: number; result?: unknown; error?: string }) => {
      if (error !== undefined) {
        child.kill()
        return reject(new Error(`${name}, run ${index}: ${error}`))
      }
      done(index, result)
      give()
    })
    child.on('error', reject)
    child.on('exit', (code, signal) =>
      finished ? resolve() : reject(new Error(`a worker of ${name} ended early (${signal ?? code})`)),
    )
    give()
  })
}

const name = process.env[WORKER]
if (name !== undefined && process.send) {
  process.on('message', ({ index, parameters }: Task) => {
    const run = jobs.get(name)
    try {
      if (!run) throw new Error(`no job is called ${name}`)
      answer({ index, result: (run as (parameters: unknown) => unknown)(parameters) })
    } catch (error) {
      answer({ index, error: error instanceof Error ? (error.stack ?? error.message) : String(error) })
    }
  })
}
