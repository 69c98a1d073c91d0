// Goal: a run that is ended with Ctrl-C prints no error. Method: workers whose parent disconnects before they can
// answer.
import { fork } from 'node:child_process'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

const program = join(import.meta.dirname, '../src/main.mjs')

describe('a worker whose parent has disconnected', () => {
  it('exits without an error', async () => {
    const request = { seed: 1, options: { profile: 'improved', maxNodes: 4 } }
    const worker = fork(program, ['swarm'], { env: { ...process.env, HEARSAY_SWARM_WORKER: '1' }, silent: true })
    let said = ''
    worker.stderr!.on('data', (text) => {
      said += text
    })
    // The parent receives the first response, and disconnects before the second.
    worker.once('message', () => worker.send(request, () => worker.disconnect()))
    worker.send(request)
    const status = await new Promise((resolve) => worker.on('exit', resolve))
    expect([status, said]).toEqual([0, ''])
  })
})
