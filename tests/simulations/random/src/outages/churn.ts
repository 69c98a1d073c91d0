/** Outages during which processes start and stop on both sides, so that a sender and a receiver may never meet. */
import type { World } from '@hearsay/simulator'
import { advance, finish, sleep } from '@hearsay/test-kit/simulation/time.ts'
import type { Outage, OutageCase } from './case.ts'
import type { GoMember } from './go-member.ts'
import type { Proxies } from './proxy.ts'
import type { Channel, Replica } from './replica.ts'

/** Times are measured from the start of the outage. The first member is on the sender's side. */
export interface Churn {
  /** The number of members on the far side. Go members are on the far side if `isGoCutOff`. */
  readonly farCount: number
  readonly receiver: 'member' | 'late subscriber' | 'joiner'
  readonly receiverAtMs: number
  readonly sender: 'member' | 'warm member' | 'job'
  readonly channel: Channel
  readonly sendAtMs: number
  /** What the first member does once a job has ended. */
  readonly witness: 'stay' | 'leave' | 'replace'
  /** How often each member of the near side is replaced after the message, new before old. */
  readonly deployCount?: number
}

type ChurnCase = Omit<OutageCase, 'seed' | 'maxDelayMs' | 'slowValueCount' | 'dnsLagMs'>

export function churnCase(between: (min: number, max: number) => number): ChurnCase {
  const oneOf = <const Item>(...items: Item[]): Item => items[between(0, items.length - 1)]!
  const goCount = oneOf(0, 0, 0, 0, 1, 2)
  const size = oneOf(goCount > 0 ? 1 : 2, 2, 3, 3, 4, 5)
  const receiver = size === 1 ? 'joiner' : oneOf('member', 'late subscriber', 'joiner', 'joiner')
  const isEarly = oneOf(true, false, false)
  // Without any witness, a joiner cannot tell an outage from an earlier crash, so the sender must have noticed it.
  const receiverAtMs = (size === 1 ? 4000 : 0) + between(0, isEarly ? 300 : oneOf(5000, 20_000))
  const sendAtMs = receiverAtMs + between(100, isEarly ? 500 : oneOf(1000, 5000, 15_000))
  const endingAfterMs = oneOf(0, 0, between(0, 3000), between(0, 12_000), 70_000)
  const healMs = oneOf(between(-2500, 0), between(-300, 300), endingAfterMs + between(0, oneOf(2000, 20_000)))
  const outage: Outage = {
    protocol: oneOf('both', 'both', 'both', 'tcp'),
    mode: oneOf('drop', 'refuse'),
    direction: oneOf('both', 'both', 'both', 'inbound', 'outbound'),
    ...(size === 1 && { protocol: 'both', direction: 'both' }),
    isOneLink: false,
    resetsOnWrite: receiver === 'late subscriber',
    durationMs: Math.max(receiverAtMs + 100, sendAtMs + healMs),
  }
  const churn: Churn = {
    farCount: size === 1 ? 0 : between(1, size - 1),
    receiver,
    receiverAtMs,
    sender: oneOf('member', 'warm member', size === 1 ? 'member' : 'job', size === 1 ? 'member' : 'job'),
    channel: receiver === 'late subscriber' ? 'topic' : oneOf('topic', 'broadcast'),
    sendAtMs,
    witness: oneOf('stay', 'stay', 'leave', 'replace'),
  }
  const ending = oneOf('leave', 'crash', 'crash', 'stay')
  const isGoCutOff = size === 1 || oneOf(true, false)
  return { size, goCount, isGoCutOff, isBalanced: false, senderCount: 0, outage, churn, ending, endingAfterMs }
}

/** Partitions that outlast the receiver's first gap, and every process that knew of the loss. */
export function longPartitionCase(between: (min: number, max: number) => number): ChurnCase {
  const common = { farCount: 1, sender: 'warm member', channel: 'topic', witness: 'stay' } as const
  const churn: Churn = {
    ...common,
    receiver: 'member',
    receiverAtMs: 0,
    sendAtMs: between(180_000, 220_000),
    deployCount: 3,
  }
  return {
    ...{ size: 3, isBalanced: false, senderCount: 0, churn, endingAfterMs: 0, ending: 'stay' },
    outage: {
      protocol: 'both',
      mode: 'drop',
      direction: 'both',
      isOneLink: false,
      hidesCloses: true,
      durationMs: churn.sendAtMs + 120_000,
    },
  }
}

export interface Stage {
  readonly world: World
  readonly network: ReturnType<World['network']>
  readonly proxies: Proxies
  readonly replicas: readonly Replica[]
  readonly goMembers: readonly GoMember[]
  addressOf(name: string): string
  /** Gives the next process of this name a new address. */
  move(name: string): void
  start(name: string, seed?: string | readonly string[], mustJoin?: boolean): Promise<Replica>
  trace(text: string): void
}

export interface ChurnOutcome {
  readonly sender: Replica
  readonly near: readonly (Replica | GoMember)[]
  readonly far: readonly (Replica | GoMember)[]
}

/** Longer than a silent sender takes to cause a gap. */
const SETTLING_MS = 170_000
/** How long a replica and its successor both run during a deploy. */
const OVERLAP_MS = 5000

export async function runChurn(each: OutageCase, churn: Churn, stage: Stage): Promise<ChurnOutcome> {
  const { world, proxies, replicas, goMembers, start, trace } = stage
  const first = replicas[0]!
  const split = each.size - churn.farCount
  const near = [...replicas.slice(0, split), ...(each.isGoCutOff ? [] : goMembers)]
  const far = [...replicas.slice(split), ...(each.isGoCutOff ? goMembers : [])]

  async function receive(): Promise<void> {
    await sleep(world, churn.receiverAtMs)
    if (churn.receiver === 'late subscriber') await replicas.at(-1)!.subscribe()
    else if (churn.receiver !== 'member') far.push(await start('joiner', far[0]!.address))
  }

  async function deploy(count: number): Promise<void> {
    const running = replicas.slice(0, split)
    for (let index = 0; index < split * count; index++) {
      running.push(await start(`deployed${index}`, running.at(-1)!.address))
      near.push(running.at(-1)!)
      await sleep(world, OVERLAP_MS)
      await running.shift()!.leave(undefined, true)
    }
  }

  async function send(): Promise<Replica> {
    await sleep(world, churn.sendAtMs)
    const sender = churn.sender === 'job' ? await start('job', first.address) : first
    if (sender !== first) near.push(sender)
    await sender.send(churn.channel)
    if (each.endingAfterMs > 0) await sleep(world, each.endingAfterMs)
    if (churn.deployCount) await deploy(churn.deployCount)
    if (each.ending === 'crash') sender.crash()
    if (each.ending === 'leave') await sender.leave(undefined, true)
    if (sender === first || churn.witness === 'stay') return sender
    if (churn.witness === 'replace') near.push(await start('successor', first.address))
    await sleep(world, 1000)
    await first.leave(undefined, true)
    return sender
  }

  if (churn.sender === 'warm member') await finish(world, 'a publish', first.send('topic'))
  const addresses = [...far.map(({ address }) => address), stage.addressOf('joiner')]
  trace('OUTAGE BEGINS')
  proxies.set({ ...each.outage!, addresses, peer: first.address })
  const heal = sleep(world, each.outage!.durationMs).then(() => {
    proxies.set(undefined)
    trace('OUTAGE ENDS')
  })
  const limitMs = each.outage!.durationMs + SETTLING_MS
  const [sender] = await finish(world, 'the outage', Promise.all([send(), receive(), heal]), limitMs)
  await advance(world, 5000)
  // The sides may have no acquaintance left, so only service discovery can introduce them.
  const survivor = near.find(({ state }) => state === 'running')
  if (survivor) await finish(world, 'a join', survivor.node.join([far[0]!.address]))
  await advance(world, SETTLING_MS)
  return { sender, near, far }
}
