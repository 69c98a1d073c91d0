// Tests that a daemon reloads its key file on SIGHUP and on change, and keeps its keys if the file is invalid.
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KeyFile } from '@hearsay/config/src/key-file.ts'
import { Keyring } from '@hearsay/node'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { afterEach, describe, expect, it, onTestFinished } from 'vitest'
import { command } from '../src/command.ts'
import type { ReadyLine } from '../src/daemon.ts'
import { createLogger } from '../src/log.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const keyOf = (name: string) => createHash('sha256').update(name).digest()
const base64 = (key: Uint8Array) => Buffer.from(key).toString('base64')
const names = (...keys: readonly Uint8Array[]) =>
  keys.map((key) => createHash('sha256').update(key).digest('hex').slice(0, 16))
const [one, two, three] = [keyOf('one'), keyOf('two'), keyOf('three')]

const ends: (() => Promise<unknown> | undefined)[] = []
afterEach(async () => {
  for (const end of ends.splice(0)) await end()
})

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hearsayd-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

const loopback = [
  '-profile=local',
  '-memberlist.bind-addr=127.0.0.1',
  '-memberlist.bind-port=0',
  '-server.http-listen-port=0',
]

async function start(...flags: string[]) {
  const io = new FakeIo()
  const done = main([...loopback, ...flags], io)
  const stop = () => {
    io.signals.emit('SIGTERM')
    return done
  }
  ends.push(stop)
  await Promise.race([io.until(({ out }) => out.includes('\n')), done])
  const { http } = JSON.parse(io.out) as ReadyLine
  const post = async (body: object) =>
    (await fetchApi(`${http}/api/v1/keys`, { method: 'POST', body: JSON.stringify(body) })).status
  const keys = async () =>
    ((await (await fetchApi(`${http}/api/v1/keys`)).json()) as { keys: { fingerprint: string }[] }).keys.map(
      ({ fingerprint }) => fingerprint,
    )
  const lines = (text: string) => io.logLines.filter((line) => line.includes(text))
  return { io, stop, done, keys, post, lines }
}

describe('SIGHUP', () => {
  it('applies the keys of the flags and of the changed file, and logs them', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keys, lines } = await start(
      `-memberlist.encryption-key-file=${file}`,
      `-memberlist.encryption-key=${base64(three)}`,
    )
    expect(await keys()).toEqual(names(three, one))
    expect(lines('encryption is enabled')).toEqual([expect.stringContaining(`keys=${names(three, one)}`)])
    writeFileSync(file, `${base64(two)}\n${base64(one)}\n`)
    io.signals.emit('SIGHUP')
    expect(await keys()).toEqual(names(three, two, one))
    expect(lines('level=info msg="encryption keys changed"')).toEqual([
      expect.stringContaining(`keys=${names(three, two, one)}`),
    ])
    // A second SIGHUP changes nothing and logs nothing.
    io.signals.emit('SIGHUP')
    expect(lines('msg="encryption keys changed"')).toHaveLength(1)
    for (const key of [one, two, three]) expect(io.err).not.toContain(base64(key).slice(4, 12))
  })

  it('keeps the key changes made through the API', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keys, post } = await start(`-memberlist.encryption-key-file=${file}`)
    expect([await post({ add: base64(two) }), await post({ use: names(two)[0] })]).toEqual([200, 200])
    expect(await keys()).toEqual(names(two, one))
    io.signals.emit('SIGHUP')
    expect(await keys()).toEqual(names(two, one))
  })

  it.each([
    ['is empty', '', 'contains no keys'],
    ['has a wrong line', `${base64(two)}\n${base64(three)}!\n`, 'line 2 is not base64'],
  ])('keeps the keys and logs the location of the error when the file %s', async (_, content, problem) => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keys, lines } = await start(`-memberlist.encryption-key-file=${file}`)
    writeFileSync(file, content)
    io.signals.emit('SIGHUP')
    expect(await keys()).toEqual(names(one))
    expect(lines('level=error')).toEqual([expect.stringContaining(`${file} ${problem}`)])
    expect(io.err).not.toContain(base64(three).slice(4, 12))
  })

  it('keeps the keys when the file is gone', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keys, lines } = await start(`-memberlist.encryption-key-file=${file}`)
    rmSync(file)
    io.signals.emit('SIGHUP')
    expect([await keys(), lines('level=error').length]).toEqual([names(one), 1])
  })

  it('keeps the keys when there is no key file', async () => {
    const { io, keys, stop } = await start(`-memberlist.encryption-key=${base64(one)}`)
    io.signals.emit('SIGHUP')
    expect(await keys()).toEqual(names(one))
    expect(await stop()).toBe(0)
    expect(io.signals.listenerCount('SIGHUP')).toBe(0)
  })

  it('does not terminate a daemon that is starting', async () => {
    const io = new FakeIo()
    const done = main(loopback, io)
    expect(io.signals.emit('SIGHUP')).toBe(true)
    await io.until(({ out }) => out.includes('\n'))
    io.signals.emit('SIGTERM')
    expect(await done).toBe(0)
  })
})

/** Creates a keyring that polls a key file at a short interval. */
function kept(file: string, keys: readonly Uint8Array[]) {
  const io = new FakeIo()
  const logger = createLogger({ format: 'logfmt', level: 'info', write: io.stderr })
  const keyring = new Keyring(keys)
  const keyFile = new KeyFile({ file, flagKeys: [], keyring, logger, pollMs: 20 })
  onTestFinished(() => keyFile.stop())
  return { io, keyring, keyFile }
}

describe('a watched key file', () => {
  it('is reloaded when it is rewritten or replaced', async () => {
    const folder = scratch()
    const file = join(folder, 'keys')
    writeFileSync(file, base64(one))
    const { keyring } = kept(file, [one])
    writeFileSync(file, `${base64(two)}\n`)
    await expect.poll(() => keyring.fingerprints()).toEqual(names(two))
    writeFileSync(`${file}.new`, `${base64(three)}\n`)
    renameSync(`${file}.new`, file)
    await expect.poll(() => keyring.fingerprints()).toEqual(names(three))
  })

  it('is read again when a symbolic link changes its target, as in Kubernetes', async () => {
    const folder = scratch()
    for (const [name, key] of [
      ['..1', one],
      ['..2', two],
    ] as const) {
      mkdirSync(join(folder, name))
      writeFileSync(join(folder, name, 'keys'), base64(key))
    }
    symlinkSync('..1', join(folder, '..data'))
    symlinkSync('..data/keys', join(folder, 'keys'))
    const { keyring } = kept(join(folder, 'keys'), [one])
    symlinkSync('..2', join(folder, '..data_tmp'))
    renameSync(join(folder, '..data_tmp'), join(folder, '..data'))
    await expect.poll(() => keyring.fingerprints()).toEqual(names(two))
  })

  it('is not applied while it is invalid', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keyring } = kept(file, [one])
    writeFileSync(file, `${base64(two)}\n${base64(three).slice(0, 11)}`)
    await io.until(({ err }) => err.includes('level=error'))
    expect(keyring.fingerprints()).toEqual(names(one))
    writeFileSync(file, `${base64(two)}\n${base64(three)}`)
    await io.until(() => keyring.size === 2)
    expect(keyring.fingerprints()).toEqual(names(two, three))
    expect(io.logLines.filter((line) => line.includes('level=error'))).toHaveLength(1)
  })

  it('is reloaded if it changed before the watch started', () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(two))
    expect(kept(file, [one]).keyring.fingerprints()).toEqual(names(two))
  })

  it('is not reloaded after the watch has stopped', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keyring, keyFile } = kept(file, [one])
    keyFile.stop()
    // A second watcher detects the change. The stopped one would have detected it in the same poll.
    const witness = kept(file, [one])
    writeFileSync(file, base64(two))
    await witness.io.until(() => witness.keyring.fingerprints().join() === names(two).join())
    expect([keyring.fingerprints(), io.err]).toEqual([names(one), ''])
  })
})

describe('a daemon', () => {
  it('reloads a changed key file without a signal, until it stops', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const { io, keys, lines, stop } = await start(`-memberlist.encryption-key-file=${file}`)
    writeFileSync(file, base64(two))
    await io.until(({ err }) => err.includes('encryption keys changed'))
    expect(await keys()).toEqual(names(two))
    await stop()
    const witness = kept(file, [two])
    writeFileSync(file, base64(three))
    await witness.io.until(() => witness.keyring.fingerprints().join() === names(three).join())
    expect(lines('encryption keys changed')).toHaveLength(1)
  })

  it('started by hearsay run also reloads a changed key file', async () => {
    const file = join(scratch(), 'keys')
    writeFileSync(file, base64(one))
    const io = new FakeIo()
    const flags = [...loopback.slice(0, 3), `-memberlist.encryption-key-file=${file}`]
    const done = command(['run', ...flags], io)
    await io.until(({ out }) => out.includes('listens'))
    writeFileSync(file, base64(two))
    await io.until(({ err }) => err.includes(`keys=${names(two)}`))
    io.signals.emit('SIGTERM')
    expect(await done).toBe(0)
  })
})
