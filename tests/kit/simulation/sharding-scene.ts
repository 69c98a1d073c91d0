/** Hosts of a sharded state of rooms, and their database, on virtual time. */
import type { NodeOptions } from '@hearsay/node'
import { methodContext, shardedState } from '@hearsay/sharding'
import { Cluster, type Member } from './cluster.ts'

export type Room = { ops: unknown[]; version?: number }

export const never = () => new Promise<never>(() => {})
export const fail = () => {
  throw new Error('the database is down')
}
export const codeOf = (call: Promise<unknown>) => call.catch(({ code }) => code)

export function scene(cluster = new Cluster()) {
  const database = new Map<string, Room>()
  /** The bodies that the method `run` can run, by index. */
  const jobs: ((room: Room & Record<string, unknown>, host: string) => unknown)[] = []
  const sleep = (ms: number) => new Promise<void>((resolve) => cluster.world.schedule(ms, resolve))
  let seed: Member | undefined
  async function start(name: string, options: Record<string, unknown> = {}, nodeOptions: NodeOptions = {}) {
    // A host with `save` that has never had a peer reloads for every call, which would hide faults of the cached copy.
    if (options.save && !nodeOptions.join) seed ??= await cluster.start('peer')
    const member = await cluster.start(name, seed, nodeOptions)
    seed = member
    const rooms = await cluster.finish(
      shardedState(member.node, 'rooms', {
        logger: { warn: (_, fields) => void member.warnings.push(String(fields?.code)) },
        load: (key) => structuredClone(database.get(key) ?? { ops: [], version: 0 }) as Room,
        version: 'version',
        ...options,
        methods: {
          append: (room: Room, op: unknown) => room.ops.push(op),
          read: (room: Room) => room.ops,
          late: (room: Room, ms: number) => sleep(ms).then(() => room.ops.push('late')),
          run: (room: Room, job: number) => jobs[job]!(room, name),
          discard: () => methodContext().discard(),
          throws: () => Promise.reject(Object.assign(new Error('the room is full'), { code: 'FULL' })),
          visit: (_, [next, ...rest]: string[]): unknown => next && codeOf(rooms.for(next).visit(rest)),
          ...(options.methods as object),
        },
      }),
    )
    return { ...member, rooms }
  }
  const save = (key: string, room: Room) => {
    if ((database.get(key)?.version ?? 0) !== room.version) return false
    room.version++
    database.set(key, structuredClone(room))
    return true
  }
  const job = (body: (typeof jobs)[number]) => jobs.push(body) - 1
  return { cluster, database, start, save, job, sleep, finish: cluster.finish.bind(cluster) }
}
