// Goal: the commands show the moves of a ring with handover, and forget moves an instance's data first. Method: real
// nodes on loopback, and a daemon that does not know the ring's definition.

import { defineRequest } from '@hearsay/node'
import { definition, HandoverRing, ITEM_COUNT } from '@hearsay/test-kit/processes/handover-ring.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it, onTestFinished } from 'vitest'
import { command } from '../src/command.ts'
import type { ReadyLine } from '../src/daemon.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const TEST_TIMEOUT_MS = 120_000
const soon = <T>(look: () => T) => expect.poll(look, { timeout: 30_000, interval: 250 })

async function run(...argv: string[]) {
  const io = new FakeIo()
  return { status: await command(argv, io), out: io.out, err: io.err }
}

async function stage(names: readonly string[]) {
  const ring = new HandoverRing({ bindAddress: '127.0.0.1', bindPort: 0 })
  onTestFinished(() => ring.close())
  for (const name of names) await ring.join(name)
  const first = ring.nodes.get('a')!
  const seed = first.address
  const io = new FakeIo()
  const loopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const done = main(['-profile=local', ...loopback, `-memberlist.join=${seed}`], io)
  onTestFinished(async () => {
    io.signals.emit('SIGTERM')
    await done
  })
  await io.until(({ out }) => out.includes('\n'))
  const daemon = `--http=${(JSON.parse(io.out) as ReadyLine).http}`
  const shown = async () => (await run('ring', 'store', daemon)).out.split('\n').at(-2)
  const ids = () =>
    first
      .ring('store')
      .instances()
      .map(({ id }) => id)
  return { ring, seed, daemon, shown, ids }
}

it(
  'doctor and ring show the move, its progress and who waits, and doctor finds no fault',
  async () => {
    const { ring, seed, shown } = await stage(['a', 'b', 'c'])
    const resume = ring.pause()
    const joins = [ring.join('d')]
    await soon(shown).toMatch(
      /^d is joining: [1-9]\d* items \(.+iB\) copied so far, about \d+% done; d runs the move\.$/,
    )
    joins.push(ring.join('e'), ring.join('f\u001b[2J'))
    await soon(shown).toMatch(/ Waiting for a turn: e and f\S+2J\.$/)
    const { status, out } = await run('doctor', seed)
    expect(out).toMatch(
      /note MOVE_IN_PROGRESS: In store, d is joining\n {2}[1-9]\d* items .*\n {2}Waiting for a turn: e/,
    )
    expect([status, out + (await shown())]).toEqual([0, expect.not.stringContaining('\u001b')])
    resume()
    await Promise.all(joins)
    await soon(shown).toBe('No move is in progress.')
  },
  TEST_TIMEOUT_MS,
)

it(
  'doctor and ring show a replica that is behind, and doctor finds no fault',
  async () => {
    const { ring, seed, shown } = await stage(['a', 'b', 'c'])
    const put = defineRequest<string>('put')
    // c has no handler, so it misses the write.
    for (const name of ['a', 'b'])
      ring.nodes
        .get(name)!
        .rpc(put)
        .handle((key) => void ring.data.get(name)!.set(key, { key, value: '' }))
    const resume = ring.pause()
    await ring.nodes.get('a')!.ring(definition).rpc(put).quorum('missed', 'missed')
    // Once c has been notified, only its own member reports it.
    const behindAt = (name: string) => ring.nodes.get(name)!.ring(definition).moveMetrics()!.status!.behind
    await soon(() => ['a', 'c'].map(behindAt)).toEqual([[], ['c']])
    expect(await shown()).toContain('Catching up on missed writes: c.')
    const out = expect.stringContaining('note REPLICAS_BEHIND: In store, c is catching up')
    expect(await run('doctor', seed)).toMatchObject({ status: 0, out })
    resume()
    await soon(shown).toBe('No move is in progress.')
  },
  TEST_TIMEOUT_MS,
)

it.each(['daemon', ...nightlyOnly('seed')] as const)(
  'forget through a %s restores the replicas, and needs --accept-loss if it cannot',
  async (way) => {
    const { ring, shown, ids, ...ways } = await stage(['a', 'b', 'c', 'd'])
    // Without a daemon, the command judges by heartbeats, which are still recent.
    const forget = (id: string, ...flags: string[]) => run('forget', 'store', id, ways[way], '--force', ...flags)
    await ring.crash('d')
    await soon(shown).toContain('Stopped or without their data: d.')
    await soon(async () => (await run('doctor', ways.seed)).out).toMatch(
      /warning INSTANCES_UNAVAILABLE: .* d is stopped/,
    )
    expect(await forget('d')).toEqual({ status: 0, out: 'd: removed from store\n', err: '' })
    expect(['a', 'b', 'c'].map((name) => ring.data.get(name)!.size)).toEqual([ITEM_COUNT, ITEM_COUNT, ITEM_COUNT])
    await soon(ids).toEqual(['a', 'b', 'c'])

    await ring.crash('b', 'c')
    await soon(shown).toMatch(/Stopped or without their data: (b and c|c and b)/)
    // The refusal takes longer than the timeout of other requests.
    const err = expect.stringMatching(/needs instances that are stopped.*\(b, c\).*--accept-loss/)
    expect(await forget('b')).toEqual({ status: 4, out: '', err })
    expect(ids()).toEqual(['a', 'b', 'c'])
    expect(await forget('b', '--accept-loss')).toMatchObject({ status: 0, err: '' })
    await soon(ids).toEqual(['a', 'c'])
  },
  TEST_TIMEOUT_MS,
)
