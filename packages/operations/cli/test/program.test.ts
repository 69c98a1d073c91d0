// Tests that `runCli` uses the version and the hooks that its caller provides.
// The tests of `@hearsay/daemon` run each command against a daemon.
import { expect, it, vi } from 'vitest'
import { type CliIo, exitCodes, runCli } from '../src/index.ts'

const recordingIo = () => ({
  stdout: vi.fn<CliIo['stdout']>(),
  stderr: vi.fn<CliIo['stderr']>(),
  version: 'my-tool 1.0.0',
  untilStopped: vi.fn<CliIo['untilStopped']>(async () => {}),
  runMember: vi.fn<CliIo['runMember']>(async () => 130),
})

it('runCli prints the version that its caller provides', async () => {
  const io = recordingIo()
  expect(await runCli(['--version'], io)).toBe(exitCodes.ok)
  expect(io.stdout.mock.calls).toEqual([['my-tool 1.0.0\n']])
})

it('runCli passes the flags of run to runMember and returns its exit status', async () => {
  const io = recordingIo()
  expect(await runCli(['run', '--json', '-memberlist.nodename=a'], io)).toBe(130)
  expect(io.runMember.mock.calls).toEqual([[['-memberlist.nodename=a'], true]])
})

it('runCli runs a watch through the untilStopped hook', async () => {
  const io = recordingIo()
  expect(await runCli(['kv', 'watch', 'key'], io)).toBe(exitCodes.ok)
  expect(io.untilStopped).toHaveBeenCalledOnce()
})
