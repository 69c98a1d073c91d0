// Runs a program without blocking the checks that are running beside it.

import { execFile } from 'node:child_process'

/** Resolves with the program's output. Rejects with the full output if it fails. */
export const runAsync = (file, args, cwd, env = {}) =>
  new Promise((resolve, reject) => {
    execFile(file, args, { cwd, env: { ...process.env, ...env }, timeout: 1_200_000 }, (error, stdout, stderr) => {
      if (!error) return resolve(stdout)
      reject(new Error(`${file} ${args.join(' ')} ended with ${error.code ?? error.signal}\n${stdout}${stderr}`))
    }).stdin.end()
  })
