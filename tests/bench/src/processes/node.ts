/**
 * A whole member as a process of its own. It answers lines, as `go/memberlist/node_test.go` does:
 *
 *   start flood|idle plain|encrypted   a member on loopback; its port
 *   read                               CPU nanoseconds, packets of 16 alives handled, members, queued broadcasts
 *   memory OTHERS                      heap bytes of a member without network that knows OTHERS members
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { Memberlist } from '@hearsay/membership/src/api/memberlist.ts'
import type { Machine } from '@hearsay/membership/src/machine/machine.ts'
import { lan, type Tuning } from '@hearsay/membership/src/types/tuning.ts'
import { udpTcpTransport } from '@hearsay/transport/src/sockets/udp-tcp.ts'
import { decodePacket, Keyring, Part } from '@hearsay/wire'
import { aliveOf } from '../inputs.ts'
import { label, loneMachine, selfName, from as sender } from '../membership/member.ts'
import { key, PARTS } from '../membership/packets.ts'
import { answerLines } from './lines.ts'

const noPushPull: Tuning = { ...lan, pushPull: { ...lan.pushPull, intervalMs: 0 } }
const silent: Tuning = {
  ...noPushPull,
  probe: { ...lan.probe, intervalMs: 0 },
  gossip: { ...lan.gossip, intervalMs: 0 },
}
// Large packets let the gossip about 1,000 members drain in a second instead of a minute.
const LARGE_PACKET_BYTES = 60_000

let member: Memberlist | undefined

async function start(kind: string, encryption: string): Promise<string> {
  member = new Memberlist({
    name: selfName,
    label,
    transport: udpTcpTransport({
      bindAddress: '127.0.0.1',
      bindPort: 0,
      ...(kind === 'idle' ? { packetBudgetBytes: LARGE_PACKET_BYTES } : {}),
    }),
    tuning: kind === 'idle' ? noPushPull : silent,
    encryption: { keyring: new Keyring(encryption === 'encrypted' ? [key] : []) },
  })
  await member.start()
  return member.address.split(':')[1]!
}

function read(): string {
  const { user, system } = process.cpuUsage()
  const metrics = member!.metrics()
  const handled = (metrics.messagesIn.alive ?? 0) / PARTS - (metrics.drops.overload ?? 0)
  const waiting = Object.values(member!.queueDepths()).reduce((sum, { items }) => sum + items, 0)
  return `${(user + system) * 1000} ${handled} ${metrics.members} ${waiting}`
}

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

// Minimizes retransmissions, so that the broadcast queue drains quickly.
const tellingOnce: Tuning = { ...silent, gossip: { ...lan.gossip, retransmitMultiplier: 1 } }

function grow(machine: Machine, from: number, to: number): void {
  for (let index = from; index < to; index++) {
    const part = new Part({
      ...aliveOf(index),
      node: `member-24-byte-${String(index).padStart(9, '0')}`,
      meta: new Uint8Array(64).fill(0x6d),
    })
    // Decodes the message from bytes, so that the measurement includes whatever the decoder's output keeps alive.
    machine.handle({ kind: 'packet', from: sender, messages: decodePacket(part.bytes.slice()).messages }, 0)
  }
  // Drains the broadcast queue, which is only possible if the member has peers.
  while (to > 0 && Object.values(machine.queueDepths()).some(({ items }) => items > 0))
    machine.handle({ kind: 'deadline' }, machine.nextDeadline()!.at)
}

let lone: Machine | undefined
let known = 0

function memory(others: number): string {
  // Warms up first, so that compiled code and its data are not counted as member memory.
  if (!lone) grow(loneMachine(tellingOnce), 0, 2000)
  lone ??= loneMachine(tellingOnce)
  grow(lone, known, others)
  known = others
  for (let time = 0; time < 3; time++) collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return String(heapUsed + external)
}

answerLines({
  start: ([kind, encryption]) => start(kind!, encryption!),
  read,
  memory: ([others]) => memory(Number(others)),
})
