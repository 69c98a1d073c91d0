// Tests reloading the key file and enabling encryption in a cluster of processes, without losing members or messages.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type DaemonProcess, eventually, program, start, useBundle } from './daemon-process.ts'
import {
  alive,
  base64,
  drops,
  expectNoKeyInOutput,
  gossips,
  keyFlag,
  lets,
  nameOf,
  one,
  two,
} from './encrypted-cluster.ts'

useBundle()

describe('an encryption key', () => {
  it('is rotated through the key file, with and without SIGHUP', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsayd-keys-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    const path = join(folder, 'keys')
    const write = (...keys: readonly Uint8Array[]) => writeFileSync(path, `# keys\n${keys.map(base64).join('\n')}\n`)
    write(one)
    const flags = ['-memberlist.transport=tcp', `-memberlist.encryption-key-file=${path}`]
    const first = await start('first', ...flags)
    const second = await start('second', ...flags, `-memberlist.join=${first.ready.memberlist}`)
    const members = [first, second]
    const taken = (...keys: readonly Uint8Array[]) =>
      Promise.all(
        members.map((member) =>
          eventually(
            async () => member.output().err,
            (err) => err.includes(`keys=${keys.map(nameOf)}\n`),
          ),
        ),
      )

    write(one, two)
    for (const { child } of members) child.kill('SIGHUP')
    await taken(one, two)
    write(two, one)
    await taken(two, one)
    await gossips(first, second)
    // An invalid file is logged and changes nothing, and no signal ends the daemon.
    writeFileSync(path, 'oh no\n')
    second.child.kill('SIGHUP')
    await eventually(
      async () => second.output().err,
      (err) => err.includes(`${path} line 1 is not base64`),
    )
    await gossips(second, first)
    write(two)
    await taken(two)
    await gossips(first, second)
    expect(await lets(second, 'late', '-memberlist.transport=tcp', keyFlag(one))).toBe(false)
    expect(await lets(second, 'newcomer', '-memberlist.transport=tcp', keyFlag(two))).toBe(true)
    expectNoKeyInOutput(first, second)
  })

  it.runIf(process.platform === 'linux')(
    'that is added while the daemon has no free file descriptor is loaded afterwards',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'hearsayd-keys-'))
      onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
      const path = join(folder, 'keys')
      writeFileSync(path, base64(one))
      const tcp = '-memberlist.transport=tcp'
      const starved = await start('starved', tcp, `-memberlist.encryption-key-file=${path}`)
      const peer = await start('peer', tcp, keyFlag(one), `-memberlist.join=${starved.ready.memberlist}`)
      const limit = (count: number) => execFileSync('prlimit', [`--pid=${starved.child.pid}`, `--nofile=${count}:`])
      const logged = (text: string) => expect.poll(() => starved.output().err, { timeout: 20_000 }).toContain(text)

      limit(0)
      writeFileSync(path, [one, two].map(base64).join('\n'))
      // The HTTP server fails to accept this connection.
      const request = fetch(starved.ready.http).catch(() => {})
      await logged(`cannot read ${path} (EMFILE)`)
      limit(256)

      await request
      await logged(`keys=${[one, two].map(nameOf)}\n`)
      await gossips(peer, starved)
      starved.child.kill('SIGTERM')
      expect(await starved.ended).toBe(0)
    },
  )
})

describe('a running cluster', () => {
  it('enables encryption in three rolling restarts without losing a member', async () => {
    const verify = (incoming: boolean, outgoing: boolean) => [
      `-memberlist.gossip-verify-incoming=${incoming}`,
      `-memberlist.gossip-verify-outgoing=${outgoing}`,
    ]
    const first = await start('first')
    let members = [first, await start('second', `-memberlist.join=${first.ready.memberlist}`)]
    for (const switches of [verify(false, false), verify(false, true), []])
      for (const _ of members) {
        const [old, other] = members as [DaemonProcess, DaemonProcess]
        old.child.kill('SIGTERM')
        expect(await old.ended).toBe(0)
        const restarted = await start(
          old.ready.name,
          `-memberlist.join=${other.ready.memberlist}`,
          keyFlag(one),
          ...switches,
        )
        members = [other, restarted]
        for (const member of members)
          await eventually(
            () => alive(member),
            (names) => names.join() === 'first,second',
          )
        await gossips(other, restarted)
        await gossips(restarted, other)
        expect(await Promise.all(members.map(drops))).toEqual([[], []])
      }
    expect(await lets(members[0] as DaemonProcess, 'keyless')).toBe(false)
  })
})

describe('daemon startup', () => {
  it('fails with all errors listed by flag and line, without revealing a key', () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsayd-keys-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    const path = join(folder, 'keys')
    writeFileSync(path, `${base64(one)}\n${base64(two)}.\n`)
    const argv = [
      `-memberlist.encryption-key=${base64(one.subarray(1))}`,
      `-memberlist.encryption-key-file=${path}`,
      '-memberlist.allowed-cidr=10.0.0.0/99',
      '-memberlist.protocol-version=9',
    ]
    const { status, stdout, stderr } = spawnSync(process.execPath, [program('hearsayd.js'), ...argv], {
      encoding: 'utf8',
    })
    expect([status, stdout]).toEqual([2, ''])
    const lines = stderr.split('\n').slice(0, -1)
    expect(lines.map((line) => line.split(':')[0]).sort()).toEqual(argv.map((flag) => flag.split('=')[0]).sort())
    expect(stderr).toContain(`${path} line 2 is not base64`)
    for (const key of [one, two, one.subarray(1)]) expect(stderr).not.toContain(base64(key).slice(4, 12))
  })
})
