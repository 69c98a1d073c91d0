// Goal: a signal to `npm run hearsayd` reaches the daemon, and npm waits for it to leave.
// Method: signals only the npm process, as a process manager does.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../checkout.mjs'

const hasSignals = process.platform !== 'win32'

it.runIf(hasSignals).each(['SIGINT', 'SIGTERM'])('%s to npm run hearsayd makes the daemon leave', async (signal) => {
  const flags = [
    '--memberlist.bind-addr=127.0.0.1',
    '--memberlist.bind-port=0',
    '--server.http-listen-address=127.0.0.1',
    '--server.http-listen-port=0',
  ]
  const npm = spawn('npm', ['run', '-s', 'hearsayd', '--', ...flags], { cwd: root, detached: true })
  onTestFinished(() => {
    if (!npm.stdout.closed) process.kill(-npm.pid, 'SIGKILL')
  })
  let output = ''
  for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (chunk) => (output += chunk))
  // The launcher may have to bundle the daemon first.
  await expect.poll(() => output, { timeout: 120_000 }).toMatch(/ready/)

  npm.kill(signal)
  expect(await once(npm, 'close', { signal: AbortSignal.timeout(20_000) })).toEqual([0, null])
  expect(output).toMatch(/msg=leaving.*msg=stopped/s)
})
