/** A member returns from an old snapshot to one peer, which has kept running or has a snapshot of its own. */
import type { ValueType } from '@hearsay/kv'
import { decodeSnapshot, encodePair, encodeSnapshot } from '@hearsay/kv/src/replica/codec.ts'
import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import { removableSet } from './old-snapshots.ts'
import { Scene } from './scene.ts'

/** Its elements begin with the time of their write, so a deletion removes only earlier ones. */
const stampedSet: ValueType<string[]> = {
  ...growOnlySet,
  codecId: 'test.stampedSet',
  writtenAfter(state, time) {
    const later = state.filter((element) => Number.parseInt(element, 10) > time)
    return later.length === state.length ? state : later
  },
}
/** The store recognizes heartbeats by the codec id. */
const heartbeats: ValueType<string[]> = { ...growOnlySet, codecId: 'propagationDelayTracker' }
/** Beyond the retention of tombstones. */
const ABSENCE_MS = 1_200_000

/** Returns a snapshot as a release without a deletion log would have saved it. */
function withoutLog(snapshot: Uint8Array): Uint8Array {
  const { pairs, takenAt } = decodeSnapshot(snapshot)
  return encodeSnapshot(pairs.filter(({ deletionLog }) => !deletionLog).map(encodePair), takenAt)
}

export async function hintsTrial(seed: number): Promise<unknown> {
  const scene = new Scene(seed)
  const type = scene.anyOf([growOnlySet, growOnlySet, removableSet, removableSet, stampedSet, stampedSet, heartbeats])
  const hosts = ['a', 'b'].map((name) => scene.hosts.named(name))

  function passTime(durationMs: number): void {
    for (const host of hosts) host.jumpClock(durationMs)
  }

  async function start(name: string, seeds: readonly string[], snapshot?: Uint8Array) {
    const process = scene.hosts.named(name).spawn()
    const memberlist = scene.memberlist(name, process)
    const { kv, replication } = scene.compose(memberlist, process, [type], true)
    if (snapshot) kv.restore(snapshot)
    await scene.join(memberlist, seeds)
    await scene.finish(replication.ready())
    return { kv, process }
  }

  async function write(name: string, deletionChance: number) {
    const { kv, process } = await start(name, [])
    const elements = scene.anyOf([['shared'], ['shared'], [name], ['shared', name]])
    const prefix = type === stampedSet ? `${Math.floor(process.options.system.wallNow())} ` : ''
    const state = elements.map((element) => prefix + element)
    await scene.finish(kv.mergeIn('key', type, state))
    await scene.wait(10)
    if (scene.chance(deletionChance)) await scene.finish(kv.delete('key'))
    return { kv, process }
  }

  function stop({ kv, process }: Awaited<ReturnType<typeof start>>): Uint8Array {
    process.crash()
    return scene.chance(0.5) ? withoutLog(kv.snapshot()) : kv.snapshot()
  }

  const peer = await write('b', 0.1)
  const peerSnapshot = scene.chance(0.5) ? stop(peer) : undefined
  passTime(scene.anyOf([1000, ABSENCE_MS]))
  const snapshot = stop(await write('a', 0.5))
  passTime(ABSENCE_MS)
  const b = peerSnapshot ? await start('b', [], peerSnapshot) : peer
  const a = await start('a', [hosts[1]!.address], snapshot)
  await scene.wait(5000)
  return [scene.log, [a, b].map(({ kv }) => [kv.get('key'), kv.hints(), kv.withheld()])]
}
