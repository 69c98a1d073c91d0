/** Three members on virtual time, and a peer that sends them forged messages as fast as they read. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Transport } from '@hearsay/transport'
import { runs } from '@hearsay/vitest-config/runs'
import { encodePacket, type PacketMessage, Part } from '@hearsay/wire'
import type { Memberlist } from '../src/api/memberlist.ts'
import type { MemberEvent } from '../src/types/members.ts'
import { MAX_MEMBERS } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

/** Number of forged members, which exceeds the table's capacity. */
export const FORGED_NAMES = Math.max(runs(100_000), MAX_MEMBERS + 500)
/** Number of forged members for tests that need not fill the table. */
export const FEWER = 10_000
const MESSAGES_PER_PACKET = 200
const PACKETS_PER_STEP = 50

const versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCurrent: 2,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
}
export const alive = (index: number, incarnation = 1): PacketMessage => ({
  type: 'alive',
  incarnation,
  node: `forged-${index}`,
  address: Uint8Array.of(172, 16 + (index >> 16), (index >> 8) & 255, index & 255),
  port: 7946,
  meta: null,
  versions,
})
export const suspect = (node: string, incarnation: number): PacketMessage => ({
  type: 'suspect',
  incarnation,
  node,
  from: 'x',
})
export const dead = (node: string, incarnation: number): PacketMessage => ({
  type: 'dead',
  incarnation,
  node,
  from: 'x',
})
export const ack = (seqNo: number): PacketMessage => ({ type: 'ack', seqNo, payload: null })
export const nack = (seqNo: number): PacketMessage => ({ type: 'nack', seqNo })

setFlagsFromString('--expose_gc')
const collectGarbage = runInNewContext('gc') as () => void
/**
 * Returns the memory that data uses. Buffers are freed only after the objects that held them, so it collects garbage until
 * usage stops falling.
 */
export const heapBytes = (): number => {
  for (let before = Number.POSITIVE_INFINITY; ;) {
    collectGarbage()
    // Compiled code and bytecode grow with what the process has run for the first time, and not with the members.
    const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !/code|trusted/.test(space_name))
    const used = spaces.reduce((sum, space) => sum + space.space_used_size, process.memoryUsage().arrayBuffers)
    if (used > before - 10_000) return before
    before = used
  }
}

/** Creates a cluster of three members with their events recorded, and an attacker that knows their addresses. */
export async function besieged() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const members = (await world.cluster(['a', 'b', 'c'], network)) as [Memberlist, Memberlist, Memberlist]
  await world.until(() => members.every((member) => member.members().length === 3))
  const lost: string[] = []
  const watch =
    (observer: Memberlist) =>
    ({ type, member }: MemberEvent): void => {
      if (members.some(({ name }) => name === member.name) && (type === 'fail' || type === 'leave'))
        lost.push(`${observer.name}: ${type} ${member.name} at ${world.now}`)
    }
  for (const member of members) member.on('member', watch(member))
  const stranger = network.transport()
  await stranger.listen({ onPacket: () => {}, onStream: () => {}, onDrop: () => {} })
  return { world, network, members, lost, stranger }
}

/** Sends messages to one member, as fast as it reads. */
export async function flood(
  world: World,
  stranger: Transport,
  to: string,
  count: number,
  make: (index: number) => PacketMessage,
) {
  let packets = 0
  for (let index = 0; index < count; index += MESSAGES_PER_PACKET) {
    const parts: Part[] = []
    for (let each = index; each < Math.min(count, index + MESSAGES_PER_PACKET); each++) parts.push(new Part(make(each)))
    stranger.send(to, encodePacket(parts, { compression: 'none', checksum: false }), 'gossip')
    if (++packets % PACKETS_PER_STEP === 0) await world.pass(5)
  }
  await world.pass(5)
}

/** Returns each member's view of the status of all members. */
export const views = (members: readonly Memberlist[]): string[] =>
  members.flatMap((observer) =>
    members.map(({ name }) => `${observer.name} has ${name} ${observer.member(name)?.status}`),
  )
export const allAlive = (members: readonly Memberlist[]): string[] =>
  members.flatMap((observer) => members.map(({ name }) => `${observer.name} has ${name} alive`))
