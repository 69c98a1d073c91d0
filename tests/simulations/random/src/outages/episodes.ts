/** Scripted sequences of events that random cases do not reach. Each has random durations. */
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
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
  /** The members that must not declare each other dead. */
  readonly connected?: readonly Replica[]
  /** The members that must not get a gap. */
  readonly undisturbed?: readonly Replica[]
}

/** Longer than the silence after which a member is presumed to have stopped. */
const SETTLING_MS = 150_000

const REFUSAL: Outage = { protocol: 'both', mode: 'refuse', direction: 'both', isOneLink: false, durationMs: 0 }

function isolate({ proxies, replicas }: Stage, { address }: Replica, fault: Partial<Outage>): void {
  proxies.set({ ...REFUSAL, ...fault, addresses: [address], peer: replicas[0]!.address })
}

const scripts = {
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
  'notification-before-a-rejoin': 3,
  'crash-loop': 2,
  'gradual-resets': 5,
  'move-after-a-notification': 3,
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
