// Tests that joining an incompatible seed reports the setting to check, using pairs of daemons on loopback.
import { createServer } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import type { ReadyLine } from '../src/daemon.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const running: { io: FakeIo; done: Promise<number> }[] = []
afterEach(async () => {
  for (const { io, done } of running.splice(0)) {
    io.signals.emit('SIGTERM')
    await done
  }
})

function run(...flags: string[]): (typeof running)[number] {
  const io = new FakeIo()
  const loopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  running.push({ io, done: main(['-profile=local', ...loopback, ...flags], io) })
  return running.at(-1)!
}

async function start(...flags: string[]): Promise<ReadyLine> {
  const { io } = run(...flags)
  await io.until(({ out }) => out !== '')
  return JSON.parse(io.out) as ReadyLine
}

/** Starts a daemon with one seed, and returns the reason that it reports for failing to join. */
async function reason(seed: string, ...flags: string[]): Promise<string> {
  const { http } = await start(`-memberlist.join=${seed}`, '-memberlist.max-join-retries=1', ...flags)
  const { seeds } = (await (await fetch(`${http}/ready`)).json()) as { seeds: { reason: string }[] }
  return seeds[0]!.reason.replace(seed, 'SEED')
}

const key = (fill: number) => `-memberlist.encryption-key=${Buffer.alloc(16, fill).toString('base64')}`
const silent =
  'SEED closed the connection without replying; it may use a different cluster label, encryption keys or transport, have allowed networks that exclude this member, or be stopping'

describe('an incompatible seed', () => {
  it.each([
    ['has another label', [], ['-memberlist.cluster-label=other'], silent],
    ['has a label', ['-memberlist.cluster-label=other'], [], silent],
    ['has another transport', [], ['-memberlist.transport=tcp'], silent],
  ])('that %s is logged with the setting to check', async (_, theirs, ours, told) => {
    const { memberlist } = await start(...theirs)
    expect(await reason(memberlist, ...ours)).toBe(told)
  })

  it.each([
    [
      'has the same key and another transport',
      [key(1)],
      [key(1), '-memberlist.transport=tcp'],
      'SEED refused: the message is not encrypted but encryption is required, or the peer uses a different transport',
    ],
    [
      'does not encrypt',
      [],
      [key(1)],
      'SEED does not encrypt, but this member requires encryption; configure the same encryption keys on both',
    ],
    ['encrypts', [key(1)], [], 'SEED encrypts, but this member has no key; configure the same encryption keys on both'],
    [
      'has another key',
      [key(1)],
      [key(2)],
      'SEED encrypts with a key that this member does not have; configure the same encryption keys on both',
    ],
  ])('that %s fails the start with the setting to check', async (_, theirs, ours, told) => {
    const { memberlist } = await start(...theirs)
    const { io, done } = run(`-memberlist.join=${memberlist}`, ...ours)
    expect([await done, io.out]).toEqual([1, ''])
    expect(io.logLines.at(-1)).toContain(told.replace('SEED', memberlist))
  })

  it('that has the same name fails the start, and names the flag', async () => {
    const name = '-memberlist.nodename=api'
    const { memberlist } = await start(name, '-memberlist.randomize-node-name=false')
    const { io, done } = run(`-memberlist.join=${memberlist}`, name, '-memberlist.randomize-node-name=false')
    expect([await done, io.out]).toEqual([1, ''])
    expect(io.logLines.at(-1)).toContain('give each member a unique name with -memberlist.nodename')
  })

  it('that is not a cluster member is logged as such', async () => {
    const server = createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n').on('error', () => {}))
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as { port: number }
    const told = await reason(`127.0.0.1:${port}`)
    server.close()
    expect(told).toBe(
      'SEED did not reply with the memberlist protocol; another program may be listening there; check the port',
    )
  })

  it('that resets the connection, as Go does with unread bytes, is logged like one that closes it', async () => {
    const server = createServer((socket) => socket.once('data', () => socket.resetAndDestroy()).on('error', () => {}))
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as { port: number }
    const told = await reason(`127.0.0.1:${port}`)
    server.close()
    expect(told).toBe(silent)
  })
})
