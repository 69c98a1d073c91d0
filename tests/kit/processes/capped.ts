/** Runs code in a process of its own, which fails if the code runs out of memory or does not end. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

const HEAP_MEBIBYTES = 256
/** Far above what any input needs on a busy machine, and far below what an unbounded traversal takes. */
const TIMEOUT_MS = 50_000

/** Runs the ES module `source`, which imports packages from `folder`, and returns the JSON that it prints. */
export async function runCapped(folder: string, source: string): Promise<unknown> {
  const flags = [`--max-old-space-size=${HEAP_MEBIBYTES}`, '--conditions=@hearsay/source']
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--input-type=module', '-e', source], {
    cwd: folder,
    timeout: TIMEOUT_MS,
  })
  return JSON.parse(stdout)
}
