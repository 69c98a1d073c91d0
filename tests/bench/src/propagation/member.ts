/**
 * The hearsay side of the propagation benchmark: a process with one or more members. The dskit side is
 * tests/programs/interop/go/dskit-peer/propagation.go. A line is a command and a JSON object, and its answer is JSON:
 *
 *   start {names, seed, ...}        starts members and joins the seed; the address of the first
 *   members {}                      the fewest members that a member here sees alive
 *   schedule {plan}                 starts making these writes, each when it is due; answers at once
 *   writes {}                       waits until the scheduled writes are made; the list of them
 *   arrivals {writes, deadlineMs}   waits for these writes; for each, when the last member here had it, or null
 *   cpu {}                          milliseconds of CPU time since the process started
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode, InstanceDesc, type NodeOptions, type Profile, type RingDesc, ringDesc } from '@hearsay/node'
import { answerLines, withJson } from '../processes/lines.ts'
import { now } from '../processes/machine.ts'
import type { BenchMember } from './composed.ts'

const RING_KEY = 'collectors/ring'

interface StartRequest extends Pick<NodeOptions, 'replication' | 'tuning'> {
  readonly names: readonly string[]
  /** Without a seed, the first member is the seed of the others. */
  readonly seed?: string
  /** Composes the members from the individual packages. */
  readonly isComposed?: boolean
  readonly profile?: Profile
  /** The encryption key, in hexadecimal. */
  readonly encryptionKey?: string
  /** Watch with `ring.changes()` and `ring.instances()`, as an application does, instead of watching the store. */
  readonly readsRing?: boolean
}

/** Registers an instance, or is a heartbeat of that instance if it has no tokens. */
interface PlannedWrite {
  /** The name of the member that writes. */
  readonly writer: string
  readonly instance: string
  readonly dueMs: number
  readonly tokens?: readonly number[]
}

/** Identifies a change by the instance and the timestamp of its ring entry. */
interface CompletedWrite {
  readonly instance: string
  readonly timestamp: number
  readonly dueMs: number
  readonly startedMs: number
}

interface Member {
  readonly node: BenchMember
  /** By instance: when the watcher first saw each timestamp of its entry, oldest first. */
  readonly sightings: Map<string, { readonly timestamp: number; readonly atMs: number }[]>
}

const members = new Map<string, Member>()
let written: Promise<CompletedWrite[]> = Promise.resolve([])
/** Set while `arrivals` waits. */
let onChange: (() => void) | undefined

async function start({ names, seed, encryptionKey, readsRing, isComposed, ...options }: StartRequest): Promise<string> {
  const encryptionKeys = encryptionKey === undefined ? undefined : [Buffer.from(encryptionKey, 'hex')]
  const startMember = async (name: string, join: string[]): Promise<string> => {
    // Imported late, because with --commit it would load a second copy of the packages.
    const node = isComposed
      ? await (await import('./composed.ts')).compose(name, join)
      : await createNode({ ...options, name, join, encryptionKeys, bindAddress: '127.0.0.1', bindPort: 0 })
    const member: Member = { node, sightings: new Map() }
    members.set(name, member)
    void (readsRing ? watchRing(member) : watchStore(member))
    return node.address
  }
  const address = await startMember(names[0]!, seed === undefined ? [] : [seed])
  await Promise.all(names.slice(1).map((name) => startMember(name, [seed ?? address])))
  return address
}

/**
 * Watches the store, and reads only the changed entries. A dskit watcher gets no such list, and has to scan the ring.
 */
async function watchStore({ node, sightings }: Member): Promise<void> {
  for await (const { change } of node.kv.watch<RingDesc>(RING_KEY)) {
    const atMs = now()
    change.forEach((instance, entry) => {
      recordSighting(sightings, instance, Number(entry.timestamp), atMs)
    })
    onChange?.()
  }
}

/**
 * Scans all instances after each change, as dskit's watcher does. Heartbeats are not changes, so this is only for
 * registrations.
 */
async function watchRing({ node, sightings }: Member): Promise<void> {
  const ring = node.ring(RING_KEY)
  for await (const _ of ring.changes()) {
    const instances = ring.instances()
    const atMs = now()
    for (const { id, heartbeatAtMs } of instances) recordSighting(sightings, id, heartbeatAtMs / 1000, atMs)
    onChange?.()
  }
}

function recordSighting(sightings: Member['sightings'], instance: string, timestamp: number, atMs: number): void {
  const seen = sightings.get(instance)
  if (seen === undefined) sightings.set(instance, [{ timestamp, atMs }])
  else if (seen[seen.length - 1]!.timestamp < timestamp) seen.push({ timestamp, atMs })
}

/** A slow write does not delay the next one. */
async function writeAll(plan: readonly PlannedWrite[]): Promise<CompletedWrite[]> {
  const writes: Promise<CompletedWrite>[] = []
  for (const planned of plan) {
    // A timer can fire a little early.
    while (now() < planned.dueMs) await sleep(Math.ceil(planned.dueMs - now()))
    writes.push(write(planned))
  }
  return Promise.all(writes)
}

async function write({ writer, instance, dueMs, tokens }: PlannedWrite): Promise<CompletedWrite> {
  const { kv } = members.get(writer)!.node
  let timestamp = 0
  const startedMs = now()
  await kv.update(RING_KEY, ringDesc, (ring) => {
    const seconds = Math.floor(Date.now() / 1000)
    const previous = ring.get(instance)
    timestamp = Math.max(seconds, Number(previous?.timestamp ?? 0) + 1)
    const entry =
      tokens === undefined
        ? previous!.with({ timestamp })
        : new InstanceDesc({ id: instance, addr: `${instance}:9095`, tokens, timestamp, registeredTimestamp: seconds })
    return ring.with([[instance, entry]])
  })
  return { instance, timestamp, dueMs, startedMs }
}

async function arrivals(request: { writes: CompletedWrite[]; deadlineMs: number }): Promise<(number | null)[]> {
  let isExpired = false
  const expire = (): void => {
    isExpired = true
    onChange?.()
  }
  const timer = setTimeout(expire, Math.max(0, request.deadlineMs - now()))
  const times: (number | null)[] = []
  for (const write of request.writes) {
    let lastMs = 0
    for (const member of members.values()) {
      while (arrivalOf(member, write) === undefined && !isExpired)
        await new Promise<void>((resolve) => {
          onChange = resolve
        })
      lastMs = Math.max(lastMs, arrivalOf(member, write) ?? Number.POSITIVE_INFINITY)
    }
    times.push(Number.isFinite(lastMs) ? lastMs : null)
  }
  clearTimeout(timer)
  onChange = undefined
  return times
}

const arrivalOf = ({ sightings }: Member, { instance, timestamp }: CompletedWrite): number | undefined =>
  sightings.get(instance)?.find((seen) => seen.timestamp >= timestamp)?.atMs

const aliveCount = ({ node }: Member): number => node.members().filter(({ status }) => status === 'alive').length

answerLines({
  start: withJson(start),
  members: withJson(() => Math.min(...Array.from(members.values(), aliveCount))),
  schedule: withJson(({ plan }: { plan: PlannedWrite[] }) => {
    written = writeAll(plan)
    return true
  }),
  writes: withJson(() => written),
  arrivals: withJson(arrivals),
  cpu: withJson(() => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1000
  }),
})
