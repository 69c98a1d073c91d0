/** A full stop under faults: a peer is lost, disks fail, and the remaining members write just before they leave. */
import type { DiskFault, World } from '@hearsay/simulator'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import { SAVE_MS, type SafetyLedger } from './failing-disk.ts'
import { pick } from './pick.ts'
import { lists, reflects, type Writer } from './write-ledger.ts'

/** The time allowed for `whenPropagated` after a verdict. Under `gossip`, it asks each member in turn. */
const PROPAGATION_MS = 10_000

/** What happens to one member. With `exit beside a job`, it is the only peer of a job. */
export type Loss = 'none' | 'exit' | 'exit beside a job' | 'silence'

export interface Ending {
  /** The number of replicas that are still running when the faults begin. */
  readonly size: number
  readonly loss: Loss
  /** The fault of all disks. */
  readonly diskFault: DiskFault | undefined
  /** Whether a member's disk fails right after its last write, instead of before it. */
  readonly failsAfterWrite: boolean
  readonly lastWrite: 'none' | 'set' | 'delete'
}

export interface EndingService<Member extends Writer> {
  running(): Member[]
  startJob(): Promise<Member>
  /** Leaves through the ledger, and ends the process. */
  stop(member: Member): Promise<void>
  lose(member: Member, loss: Exclude<Loss, 'none'>): void
}

/** Uses a separate random stream, so that it does not change the rest of a case. */
export function drawEnding(name: string, seed: number, hasDataDir: boolean, losses: readonly Loss[]): Ending {
  const random = randomFrom(seedOf(`${name} ending`, seed))
  const loss = pick(random, losses)
  return {
    size: loss === 'exit beside a job' ? 1 : pick(random, [2, 2, 3]),
    loss,
    diskFault: hasDataDir ? pick(random, [undefined, 'full', 'full', 'read-only', 'read-only']) : undefined,
    failsAfterWrite: random() < 0.5,
    lastWrite: pick(random, ['none', 'set', 'set', 'delete', 'delete']),
  }
}

/** Stops all members in turn. The caller must advance time meanwhile. */
export async function runEnding<Member extends Writer>(
  world: World,
  ledger: SafetyLedger,
  service: EndingService<Member>,
  { size, loss, diskFault, failsAfterWrite, lastWrite }: Ending,
): Promise<void> {
  const { writes } = ledger
  const keyOf = ({ label }: Writer): string => `last/${label}`

  /** Without a running peer, `whenPropagated` waits for a silent one. After an exit, only a save lets it resolve. */
  async function checkPropagation(member: Member, lost: Member): Promise<void> {
    const key = `propagated/${member.label}`
    let outcome = 'still waits'
    // A job whose seed had already left has never joined, and waits for that seed.
    const isUnjoined = !lists(member, lost)
    await writes.set(member, key)
    const settled = member.node.kv.whenPropagated(key).then(
      () => (outcome = 'resolves'),
      (error: unknown) => (outcome = `rejects with ${Object(error).code}`),
    )
    await untilVerdict(lost)
    await Promise.race([settled, sleep(world, PROPAGATION_MS)])
    const peers = writes.peers(member, 'running')
    const withoutPeer =
      loss === 'silence' || isUnjoined ? 'still waits' : member.dataDir ? 'resolves' : 'rejects with NOT_PROPAGATED'
    const what = `whenPropagated of ${member.label} ${outcome} after the verdict on ${lost.label} (${loss})`
    ledger.count(`whenPropagated ${outcome}`)
    if (outcome !== (peers.length > 0 ? 'resolves' : withoutPeer)) ledger.violate('propagation', what)
    if (outcome === 'resolves' && !peers.every((peer) => reflects(peer, writes.latest.get(key)!)))
      ledger.violate('propagation', `${what}, but a running peer lacks the write`)
  }

  async function untilVerdict(lost: Member): Promise<void> {
    while (members.some((member) => lists(member, lost))) await sleep(world, 100)
  }

  for (const extra of service.running().slice(size)) await service.stop(extra)
  const members = service.running()
  if (loss === 'exit beside a job') members.unshift(await service.startJob())
  // The member that stops last, or is lost, provides the keys to delete, so that the others may have no writes.
  if (lastWrite === 'delete') for (const member of members) await writes.set(members.at(-1)!, keyOf(member))
  await sleep(world, SAVE_MS)
  ledger.count(`ending: ${members.length > 1 ? loss : 'none'}`)
  if (loss !== 'none' && members.length > 1) {
    const lost = members.pop()!
    service.lose(lost, loss)
    if (lastWrite === 'set') await checkPropagation(members[0]!, lost)
    else await untilVerdict(lost)
  }
  for (const member of members) {
    if (diskFault && !failsAfterWrite) writes.failDisk(member, diskFault)
    await sleep(world, 1)
    if (lastWrite !== 'none') await writes[lastWrite](member, keyOf(member))
    if (diskFault && failsAfterWrite) writes.failDisk(member, diskFault)
    await service.stop(member)
  }
}
