// Runs one measurement, and collects the aims that it reports as missed.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** A benchmark's missed aim, an experiment's missed target, or a result outside a paper's tolerance band. */
const MISSED_AIM = /^missed aim: |, target .*: missed$| is outside of /

/**
 * Runs a program, and passes its output on.
 *
 * @param {string} file
 * @param {string[]} args
 * @param {{ cwd?: string, env?: NodeJS.ProcessEnv }} [options]
 * @returns {Promise<{ status: number | null, missed: string[] }>}
 */
export async function measure(file, args, options) {
  const child = spawn(file, args, { ...options, stdio: ['inherit', 'pipe', 'pipe'] })
  const missed = []
  for (const stream of ['stdout', 'stderr']) {
    child[stream].pipe(process[stream], { end: false })
    createInterface({ input: child[stream] }).on('line', (line) => {
      if (MISSED_AIM.test(line)) missed.push(line)
    })
  }
  const [status] = await once(child, 'close')
  return { status, missed }
}
