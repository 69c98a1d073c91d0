// Tests the ready and stopping notifications to systemd, using a fake systemd-notify on PATH that records its
// arguments.
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest'
import { main } from '../src/main.ts'
import { serviceManager } from '../src/service-manager.ts'
import { eventually } from './daemon-process.ts'
import { FakeIo } from './fake-io.ts'

const folder = mkdtempSync(join(tmpdir(), 'hearsayd-notify-'))
const told = join(folder, 'told')
const path = process.env.PATH
const tool = (script: string) => {
  writeFileSync(join(folder, 'systemd-notify'), `#!/bin/sh\n${script}\n`)
  chmodSync(join(folder, 'systemd-notify'), 0o755)
}
beforeEach(() => {
  process.env.PATH = `${folder}${delimiter}${path}`
})
afterEach(() => {
  process.env.PATH = path
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

// Windows has no systemd, and cannot run the shell script that imitates it.
describe.skipIf(process.platform === 'win32')('the service manager', () => {
  it('is notified when the daemon is ready, and when it leaves', async () => {
    tool(`for state; do echo "$state" >> "${told}"; done`)
    const complaints: string[] = []
    const notify = serviceManager('/run/systemd/notify', (sentence) => complaints.push(sentence))
    const io = Object.assign(new FakeIo(), { notify })
    const heard = () => (existsSync(told) ? readFileSync(told, 'utf8') : '')
    const flags = ['-memberlist.nodename=a', '-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0']
    const done = main(['-profile=local', ...flags, '-server.http-listen-port=0'], io)
    await io.until(({ out }) => out !== '')
    await eventually(
      async () => heard(),
      (text) => /^READY=1\nSTATUS=a at 127\.0\.0\.1:\d+, http:.*\n$/.test(text),
    )
    io.signals.emit('SIGTERM')
    expect(await done).toBe(0)
    await eventually(
      async () => heard(),
      (text) => text.includes('\nSTOPPING=1\n'),
    )
    expect(complaints).toEqual([])
  })

  it.each([
    ['exit 1', 'exited with status 1; check that the unit sets NotifyAccess=all'],
    ['', 'cannot be run'],
  ])('is reported as unreachable once when systemd-notify is %j', async (script, why) => {
    const complaints: string[] = []
    if (script === '') process.env.PATH = '/nowhere'
    else tool(script)
    const notify = serviceManager('/run/systemd/notify', (sentence) => complaints.push(sentence))!
    notify('READY=1')
    notify('STOPPING=1')
    await eventually(
      async () => complaints,
      ({ length }) => length > 0,
    )
    expect(complaints).toEqual([expect.stringContaining(why)])
  })

  it('is not notified without a socket', () => {
    expect(serviceManager(undefined, () => {})).toBeUndefined()
    expect(serviceManager('', () => {})).toBeUndefined()
  })
})
