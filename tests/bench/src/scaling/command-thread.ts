/** Runs `hearsay` commands in a thread of their own, so that their work does not count as turns of the member. */
import { parentPort } from 'node:worker_threads'
import { runCli } from '@hearsay/cli'
import { threadNs } from '../processes/turns.ts'

parentPort!.on('message', async ({ args, stdin }: { args: string[]; stdin: string }) => {
  const startNs = threadNs()
  // A command that follows changes is stopped after its first output.
  const stop = new AbortController()
  let errors = ''
  const status = await runCli(args, {
    stdout: () => stop.abort(),
    stderr: (text) => {
      errors += text
    },
    stdin: () => stdin,
    version: '',
    untilStopped: (work) => work(stop.signal),
    runMember: () => Promise.reject(new Error('`hearsay run` is not measured')),
  })
  parentPort!.postMessage({ status, errors, usedNs: threadNs() - startNs })
})
