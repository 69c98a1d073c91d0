/** Scripted sequences of events that random cases do not reach. Each has random durations. */
import { LoadBalancer } from '@hearsay/simulator'
import { advance, finish } from '../nodes/time.ts'
import type { Outage, Scenario } from './case.ts'
import type { Stage } from './churn.ts'
import type { Replica } from './replica.ts'

export interface Episode {
  readonly name: keyof typeof scripts
  /** A number from 0 to 1 that scales the durations. */
  readonly pace: number
}

export interface EpisodeOutcome {
  /** The receiver must get every message that the sender has sent since the receiver's start, or a gap. */
  readonly delivery?: { readonly sender: Replica; readonly receiver: Replica }
  /** The warnings that members must have logged, because no receiver can know of the loss. */
  readonly warned?: readonly (readonly [Replica, code: string])[]
  /** The members that must not declare each other dead. */
  readonly connected?: readonly Replica[]
  /** The members that must not get a gap. */
  readonly undisturbed?: readonly Replica[]
}

/** Longer than the silence after which a member is presumed to have stopped. */
const SETTLING_MS = 150_000

const PINNING_BALANCER = '10.0.1.3:7946'

const REFUSAL: Outage = { protocol: 'both', mode: 'refuse', direction: 'both', isOneLink: false, durationMs: 0 }

function isolate({ proxies, replicas }: Stage, { address }: Replica, fault: Partial<Outage>): void {
  proxies.set({ ...REFUSAL, ...fault, addresses: [address], peer: replicas[0]!.address })
}

const lastWarnings = (last: Replica): [Replica, string][] => [
  [last, 'HEARSAY_MESSAGES_UNDELIVERED'],
  [last, 'HEARSAY_STORE_NOT_TRANSFERRED'],
]

const scripts = {
  /** The receiver's outage has caused a gap already. Then the witness leaves, and the sender sends and crashes. */
  async 'loss-after-a-gap'({ world, network, replicas, start }, pace) {
    const [sender, witness, receiver] = replicas as [Replica, Replica, Replica]
    await finish(world, 'a message', sender.send('topic'))
    for (const { address } of [sender, witness]) network.cut(receiver.address, address)
    await advance(world, 15_000 + 10_000 * pace)
    await finish(world, 'a leave', witness.leave(undefined, true))
    await advance(world, 3000)
    await finish(world, 'a message', sender.send('topic'))
    sender.crash()
    await advance(world, 1000)
    network.heal()
    await finish(world, 'a start', start(sender.name, receiver.address))
    return { delivery: { sender, receiver } }
  },

  /** A member restarts before its proxy, and is sent a retained notification. */
  async 'notification-before-a-rejoin'(stage, pace) {
    const { world, proxies, replicas, start } = stage
    const [sender, crashed] = [replicas[0]!, replicas.at(-1)!]
    await finish(world, 'a notification', sender.send('broadcast', crashed.name))
    crashed.crash()
    await advance(world, 1000 + 15_000 * pace)
    isolate(stage, crashed, {})
    const receiver = await finish(world, 'a start', start(crashed.name, sender.address, false))
    await advance(world, 1000)
    await finish(world, 'a notification', sender.send('broadcast', crashed.name))
    await advance(world, 2000)
    proxies.set(undefined)
    return { delivery: { sender, receiver } }
  },

  /** A replica crashes in a loop, with a new name each time. */
  async 'crash-loop'({ world, replicas, start }, pace) {
    for (let count = 0; count < 5; count++) {
      const looping = await finish(world, 'a start', start(`loop-${count}`, replicas[0]!.address, false))
      await advance(world, 200 + 1000 * pace)
      looping.crash()
    }
    return { undisturbed: replicas }
  },

  /** A firewall resets each of a member's connections at its next write, so some close after others are suspected. */
  async 'gradual-resets'(stage, pace) {
    const { world, proxies, replicas } = stage
    const affected = replicas.at(-1)!
    for (const replica of replicas) await finish(world, 'a message', replica.send('topic'))
    isolate(stage, affected, { resetsOnWrite: true })
    await advance(world, 3000 + 2000 * pace)
    await finish(world, 'a message', affected.send('topic'))
    await advance(world, 12_000)
    proxies.set(undefined)
    return { undisturbed: replicas.slice(0, -1) }
  },

  /** Two new replicas reach only each other. One sends and stops, and the other joins the cluster later. */
  async island({ world, proxies, replicas, start, addressOf }, pace) {
    // The first member has started alone, and so asks every stranger itself.
    const receiver = replicas[1]!
    proxies.set({ ...REFUSAL, addresses: [addressOf('first'), addressOf('second')], peer: receiver.address })
    const starts = [start('first', addressOf('second'), false), start('second', addressOf('first'), false)] as const
    const [sender, other] = await finish(world, 'the starts', Promise.all(starts))
    await finish(world, 'a message', sender.send('topic'))
    if (pace < 0.5) sender.crash()
    else await finish(world, 'a leave', sender.leave(undefined, true))
    await advance(world, 10_000 + 10_000 * pace)
    proxies.set(undefined)
    await finish(world, 'a join', other.node.join([receiver.address]))
    return { delivery: { sender, receiver } }
  },

  /** Two new replicas reach only each other, although a third seed is running. Both stop before they have met it. */
  async 'lost-island'({ world, proxies, replicas, start, addressOf }, pace) {
    const addresses = [addressOf('first'), addressOf('second')]
    const seeds = [replicas[0]!.address, ...addresses]
    proxies.set({ ...REFUSAL, addresses, peer: replicas[0]!.address })
    const starts = [start('first', seeds, false), start('second', seeds, false)] as const
    const [sender, other] = await finish(world, 'the starts', Promise.all(starts))
    await advance(world, 60_000 * pace)
    await finish(world, 'a message', sender.send('topic'))
    await finish(world, 'a write', sender.fill(1))
    if (pace < 0.5) other.crash()
    await finish(world, 'a leave', sender.leave(undefined, true))
    if (pace < 0.5) return { warned: lastWarnings(sender) }
    await finish(world, 'a leave', other.leave(undefined, true))
    return { warned: [[sender, 'HEARSAY_MESSAGES_UNDELIVERED'], ...lastWarnings(other)] }
  },

  /** A load balancer pins the only replica to itself, and its two successors to each other. */
  async 'client-affinity'({ world, network, replicas, start, addressOf }, pace) {
    const [old, first, second] = ['old', 'first', 'second'].map(addressOf) as [string, string, string]
    const pinned = { [old]: pace < 0.5 ? old : replicas[0]!.address, [first]: second, [second]: first }
    new LoadBalancer(network, PINNING_BALANCER, (client) => pinned[client]!)
    const replaced = await finish(world, 'a start', start('old', PINNING_BALANCER, false))
    await finish(world, 'a leave', replicas[0]!.leave(undefined, true))
    pinned[old] = old
    await finish(world, 'a write', replaced.fill(1))
    await advance(world, 120_000 * pace)
    const starts = ['first', 'second'].map((name) => start(name, PINNING_BALANCER, false))
    await finish(world, 'the starts', Promise.all(starts))
    await finish(world, 'a leave', replaced.leave(undefined, true))
    return { warned: [[replaced, 'HEARSAY_STORE_NOT_TRANSFERRED'] as const] }
  },

  /** A process that has sent to only one member crashes, and restarts at a new address after it is suspected. */
  async 'move-after-a-notification'({ world, replicas, start, move }, pace) {
    const [notified, bystander, crashed] = replicas as [Replica, Replica, Replica]
    await finish(world, 'a notification', crashed.send('broadcast', notified.name))
    crashed.crash()
    await advance(world, 2000 + 2000 * pace)
    move(crashed.name)
    await finish(world, 'a start', start(crashed.name))
    return { undisturbed: [notified, bystander] }
  },

  /** A new replica cannot reach its seed. A second one has only the first as its seed, and outlasts it. */
  async 'chain-of-seeds'({ world, proxies, replicas, start, addressOf }, pace) {
    proxies.set({ ...REFUSAL, addresses: [addressOf('first'), addressOf('second')], peer: replicas[0]!.address })
    const first = await finish(world, 'a start', start('first', undefined, false))
    await advance(world, 60_000 * pace)
    const second = await finish(world, 'a start', start('second', first.address, false))
    await finish(world, 'a message', second.send('topic'))
    await finish(world, 'a write', second.fill(1))
    for (const replica of [first, second]) await finish(world, 'a leave', replica.leave(undefined, true))
    return { warned: lastWarnings(second) }
  },

  /** A member crashes after a time without messages that outlasts the idle timeout of connections. */
  async 'crash-after-silence'({ world, replicas }, pace) {
    await finish(world, 'a message', replicas.at(-1)!.send('topic'))
    await advance(world, 70_000 + 100_000 * pace)
    replicas.at(-1)!.crash()
    return { undisturbed: replicas }
  },

  /** A member's own messages fill its link, so that only the open connections make progress. */
  async 'congested-link'(stage, pace) {
    const { world, proxies, replicas } = stage
    const sender = replicas.at(-1)!
    sender.work()
    isolate(stage, sender, { mode: 'drop', sparesConnections: true })
    await advance(world, 8000 + 10_000 * pace)
    proxies.set(undefined)
    sender.rest()
    return { connected: replicas }
  },
} satisfies Record<string, (stage: Stage, pace: number) => Promise<EpisodeOutcome>>

const sizes: Readonly<Record<Episode['name'], number>> = {
  'loss-after-a-gap': 3,
  'notification-before-a-rejoin': 3,
  'crash-loop': 2,
  'gradual-resets': 5,
  island: 2,
  'lost-island': 1,
  'client-affinity': 1,
  'move-after-a-notification': 3,
  'chain-of-seeds': 1,
  'crash-after-silence': 6,
  'congested-link': 3,
}

const quiet = { senderCount: 0, outage: undefined, ending: 'stay', endingAfterMs: 0 } as const

export const episodeCases = Object.fromEntries(
  (Object.keys(scripts) as Episode['name'][]).map((name): [string, Scenario] => [
    name,
    (_, { random }) => ({ ...quiet, size: sizes[name], episode: { name, pace: random() } }),
  ]),
) as Record<Episode['name'], Scenario>

export async function runEpisode({ name, pace }: Episode, stage: Stage): Promise<EpisodeOutcome> {
  const outcome = await scripts[name](stage, pace)
  await advance(stage.world, SETTLING_MS)
  return outcome
}
