// Tests that key rotation in a cluster of processes loses no members or messages. Members with a single key check which
// key is in use.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { start, useBundle } from './daemon-process.ts'
import {
  base64,
  drops,
  expectNoKeyInOutput,
  gossips,
  hearsay,
  keyFlag,
  lets,
  nameOf,
  one,
  two,
} from './encrypted-cluster.ts'

useBundle()

it('hearsay keys rotates the key of a cluster when each step is applied to all members before the next', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsayd-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const keyFile = (name: string) => {
    writeFileSync(join(folder, name), base64(one))
    return `-memberlist.encryption-key-file=${join(folder, name)}`
  }
  const first = await start('first', keyFile('first'))
  const second = await start('second', keyFile('second'), `-memberlist.join=${first.ready.memberlist}`)
  const members = [first, second]
  expect(await lets(first, 'keyless')).toBe(false)
  expect(await lets(first, 'stranger', keyFlag(two))).toBe(false)
  const before = await drops(first)
  expect(before.map((line) => line.replace(/ \d+$/, ''))).toEqual(
    expect.arrayContaining([
      'hearsay_drops_by_peer_total{peer="127.0.0.1",reason="not-encrypted"}',
      'hearsay_drops_by_peer_total{peer="127.0.0.1",reason="decrypt-failed"}',
    ]),
  )

  const steps = [
    ['add', base64(two)],
    ['use', nameOf(two)],
    ['remove', nameOf(one)],
  ]
  for (const step of steps)
    for (const member of members) {
      await hearsay(member, 'keys', ...step)
      await gossips(first, second)
      await gossips(second, first)
    }
  // No message was rejected during the rotation.
  expect(await Promise.all(members.map(drops))).toEqual([before, []])
  expect(await hearsay(second, 'keys')).toBe(`FINGERPRINT       PRIMARY\n${nameOf(two)}  yes\n`)
  expect(await lets(first, 'late', keyFlag(one))).toBe(false)
  expect(await lets(first, 'newcomer', keyFlag(two))).toBe(true)
  expectNoKeyInOutput(first, second)
})
