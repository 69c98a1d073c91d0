/** Situations that random runs seldom reach. */
import { createNode } from '@hearsay/node'
import { type ShardedState, type ShardedStateOptions, shardedState } from '@hearsay/sharding'
import { type HostProcess, type Violation, World } from '@hearsay/simulator'
import { Hosts, hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import type { Room } from './model.ts'

const methods = { append: (room: Room): number => room.ops.push(0), read: (room: Room): number[] => room.ops }

interface Member {
  readonly process: HostProcess
  readonly rooms: ShardedState<typeof methods>
}

class Stage {
  readonly world = new World({ seed: 1 })
  readonly #hosts = new Hosts(this.world, { delayMs: () => 20 })
  readonly #rows = new Map<string, Room>()
  readonly storage = {
    version: 'version' as const,
    save: (key: string, room: Room): boolean => {
      if (room.version !== (this.#rows.get(key)?.version ?? 0)) return false
      room.version++
      this.#rows.set(key, structuredClone(room))
      return true
    },
  }
  #count = 0

  start(settings: Pick<ShardedStateOptions<Room>, 'save' | 'version' | 'idleMs'> = {}): Promise<Member> {
    const process = this.#hosts.add(hostAddress(++this.#count)).spawn()
    const { options } = process
    const load = (key: string): Room => structuredClone(this.#rows.get(key) ?? { ops: [], version: 0 })
    const join = this.#count > 1 ? ['10.0.0.1:7946'] : []
    const started = createNode({ ...options, name: `m${this.#count}`, join, logger: false }).then(async (node) => ({
      process,
      rooms: await shardedState(node, 'rooms', { ...settings, system: options.system, logger: false, load, methods }),
    }))
    return finish(this.world, 'a start', started)
  }

  async require(checker: string, calls: readonly Promise<number>[], expected: number): Promise<Violation[]> {
    const wrong = (await finish(this.world, 'the calls', Promise.all(calls))).filter((each) => each !== expected)
    const what = `${wrong.length} calls saw ${wrong[0]} operations instead of ${expected}`
    return wrong.length > 0 ? [{ checker, atMs: this.world.now, node: undefined, what }] : []
  }
}

/** A result waits for its save while the next method changes the state. */
export async function delayedResult(): Promise<Violation[]> {
  const stage = new Stage()
  const room = (await stage.start(stage.storage)).rooms.for('key')
  const read = room.read().then(({ length }) => length)
  void room.append()
  return stage.require('right-result', [read], 0)
}

/** The first call to a key arrives while its shard is being offered. */
export async function newKeyInOffer(): Promise<Violation[]> {
  const stage = new Stage()
  const { rooms, process } = await stage.start()
  const calls: Promise<number>[] = []
  const callNewKey = (): void => {
    const room = rooms.for(String(calls.length))
    const later = new Promise<void>((resolve) => process.options.system.arm(30, resolve))
    calls.push(Promise.all([room.append(), later]).then(() => room.append()))
    if (calls.length < 500) process.options.system.arm(2, callNewKey)
  }
  callNewKey()
  await stage.start()
  await advance(stage.world, 1000)
  return stage.require('one-copy', calls, 2)
}

/** A host returns with saved copies of keys that another has changed and unloaded. */
export async function outdatedCopy(): Promise<Violation[]> {
  const stage = new Stage()
  const { storage, world } = stage
  const [stayer, absent] = [await stage.start({ ...storage, idleMs: 1000 }), await stage.start(storage)]
  const appendAll = (): Promise<number>[] => Array.from({ length: 8 }, (_, key) => stayer.rooms.for(`${key}`).append())
  await advance(world, 1000)
  appendAll()
  await advance(world, 6000)
  absent.process.pause(40_000)
  await advance(world, 30_000)
  appendAll()
  await advance(world, 30_000)
  return stage.require('nothing-lost', appendAll(), 3)
}
