// Goal: hearsayd reports a disk that is full or read-only, stays ready, and exits with 1 if a write ends with it.
// Method: the real daemon in a mount namespace of its own, with its -data-dir on a small tmpfs, alone and with a peer.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json, program, start, useBundle } from '@hearsay/daemon/test/daemon-process.ts'
import { apiToken, TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it, onTestFinished } from 'vitest'

const DISK_BYTES = 256 * 1024

useBundle()

async function startDaemon(...flags: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
  const disk = join(folder, 'disk')
  const mount = `mkdir "$0" && mount -t tmpfs -o size=${DISK_BYTES} tmpfs "$0" && exec "$@"`
  const child = spawn('unshare', [
    ...['--mount', 'sh', '-c', mount, disk, process.execPath, program('hearsayd.js')],
    ...['-profile=local', '-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0'],
    ...[`-data-dir=${disk}/data`, `-server.api-token-file=${TOKEN_FILE}`, ...flags],
  ])
  const output = { out: '', err: '' }
  child.stdout.on('data', (text) => (output.out += text))
  child.stderr.on('data', (text) => (output.err += text))
  const ended = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await ended
    rmSync(folder, { recursive: true })
  })
  await Promise.race([once(child.stdout, 'data'), ended.then(() => Promise.reject(new Error(output.err)))])
  const { http } = JSON.parse(output.out) as { http: string }
  const headers = { authorization: `Bearer ${apiToken}`, 'content-type': 'application/json' }
  const request = (path: string, init?: RequestInit) => fetch(new URL(path, http), { headers, ...init })
  return {
    output,
    shell: (script: string) => execFileSync('nsenter', [`--target=${child.pid}`, '--mount', 'sh', '-c', script, disk]),
    async put(): Promise<void> {
      const response = await request('/api/v1/kv/key?codec=hearsay.register', { method: 'PUT', body: '{"value":1}' })
      expect(response.ok, await response.text()).toBe(true)
    },
    ready: async () => (await (await request('/ready')).json()) as { problems?: unknown },
    async stop(): Promise<unknown> {
      child.kill('SIGTERM')
      return (await ended)[0]
    },
  }
}

// A remount fails during the moment in which the lock's heartbeat has its file open.
const READ_ONLY = 'until mount -o remount,ro "$0"; do :; done'

const withFailingDisks = describe
  .runIf(process.platform === 'linux')
  .each([
    { code: 'ENOSPC', fail: `head -c ${DISK_BYTES} /dev/zero > "$0/fill" 2>&- || true`, repair: 'rm "$0/fill"' },
    ...nightlyOnly({ code: 'EROFS', fail: READ_ONLY, repair: 'mount -o remount,rw "$0"' }),
  ])

withFailingDisks('a lone daemon whose disk fails with $code', ({ code, fail, repair }) => {
  it('exits with 1, and names the cause', async () => {
    const daemon = await startDaemon()
    daemon.shell(fail)
    await daemon.put()
    expect(await daemon.stop()).toBe(1)
    expect(daemon.output.err).toMatch(new RegExp(`^WRITES_UNCONFIRMED: .*${code}`, 'm'))
  })

  it('stays ready, lists the problem until the disk is repaired, and then exits with 0', async () => {
    const daemon = await startDaemon()
    daemon.shell(fail)
    await daemon.put()
    await waitFor('the problem', async () => 'problems' in (await daemon.ready()))
    expect(await daemon.ready()).toMatchObject({ ready: true, problems: [{ code: 'HEARSAY_STORE_UNSAVED' }] })
    daemon.shell(repair)
    await waitFor('a save', async () => !('problems' in (await daemon.ready())))
    expect(await daemon.stop()).toBe(0)
  })
})

withFailingDisks('a daemon with a peer, whose disk fails with $code', ({ code, fail }) => {
  async function startPair() {
    const peer = await start('peer')
    onTestFinished(() => void peer.child.kill('SIGKILL'))
    const daemon = await startDaemon(`-memberlist.join=${peer.ready.memberlist}`)
    expect(await daemon.ready()).toMatchObject({ joined: true })
    daemon.shell(fail)
    return { peer, daemon }
  }

  it('stays ready, lists the problem, and exits with 0 because the peer has the write', async () => {
    const { peer, daemon } = await startPair()
    await daemon.put()
    await waitFor('the problem', async () => 'problems' in (await daemon.ready()))
    expect(await daemon.ready()).toMatchObject({ ready: true, problems: [{ code: 'HEARSAY_STORE_UNSAVED' }] })
    expect(await daemon.stop(), daemon.output.err).toBe(0)
    expect(await json(new URL('/api/v1/kv/key', peer.ready.http).href)).toMatchObject({ value: 1 })
  })

  it('exits with 1 if the peer has left before the write', async () => {
    const { peer, daemon } = await startPair()
    peer.child.kill('SIGTERM')
    expect(await peer.ended).toBe(0)
    await daemon.put()
    expect(await daemon.stop()).toBe(1)
    expect(daemon.output.err).toMatch(new RegExp(`^WRITES_UNCONFIRMED: .*${code}`, 'm'))
  })

  it('exits with 1 if the peer was killed before the write', async () => {
    const { peer, daemon } = await startPair()
    peer.child.kill('SIGKILL')
    await peer.ended
    await daemon.put()
    expect(await daemon.stop()).toBe(1)
    expect(daemon.output.err).toMatch(new RegExp(`^WRITES_UNCONFIRMED: .*${code}`, 'm'))
  })
})
