/** The members under test, and the invariants that must always hold for them. */
import { lan, Memberlist, type MemberlistOptions, type Tuning } from '@hearsay/membership'
import { MAX_QUEUED_BYTES, MAX_QUEUED_ITEMS } from '@hearsay/membership/internal'
import { MAX_MEMBERS } from '@hearsay/membership/src/types/tuning.ts'
import type { MemoryNetwork } from '@hearsay/transport'
import { Finding } from './finding.ts'
import { receivers } from './packet-source.ts'
import { WatchedTransport } from './watched-transport.ts'
import type { World } from './world.ts'

/** Much shorter intervals than memberlist's, so that more timers fire between two packets. */
const brisk: Tuning = {
  ...lan,
  probe: { ...lan.probe, intervalMs: 100, timeoutMs: 50 },
  gossip: { ...lan.gossip, intervalMs: 20, toTheDeadMs: 2000 },
  pushPull: { intervalMs: 1000, nodes: 1 },
  streamTimeoutMs: 500,
}
/**
 * Maximum clock reads per task. A turn handles at most 256 packets before it yields, and reads the clock for each
 * packet and a few more times.
 */
const MAX_LOOKS_PER_TASK = 4 * 256 + 64
/** Maximum packets sent per task: 256 responses for each of 256 received packets. */
const MAX_SENT_PER_TASK = 256 * 256

const CONNECTION_MS = 2000

/** One member under attack. */
export class Victim {
  readonly name: string
  readonly transport: WatchedTransport
  readonly memberlist: Memberlist
  /** The highest counts observed in a single task. */
  readonly largest = { looks: 0, packetsOut: 0, bytesOut: 0 }
  #before = { packetsOut: 0, bytesOut: 0 }
  connections = 0
  #lastError = ''

  constructor(name: string, world: World, network: MemoryNetwork, options: Partial<MemberlistOptions> = {}) {
    this.name = name
    this.transport = new WatchedTransport(network.transport())
    this.memberlist = new Memberlist({
      name,
      transport: this.transport,
      tuning: brisk,
      system: world.system(),
      initialIncarnation: 10,
      logger: {
        debug: () => {},
        info: () => {},
        warn: () => {},
        error: (message, fields) => {
          this.#lastError = `${message}: ${JSON.stringify(fields)}`
        },
      },
      ...options,
    })
    this.memberlist.on('message', () => {})
    this.memberlist.on('member', () => {})
    // Like an application, echoes the data of a connection and closes it after a delay.
    this.memberlist.acceptMembers({
      answer: (_member, hello) => hello,
      opened: ({ stream }) => {
        this.connections++
        stream.receive({ onData: (chunk) => stream.write(chunk), onEnd: () => stream.end(), onClose: () => {} })
        world.schedule(CONNECTION_MS, () => stream.destroy())
      },
    })
  }

  /** Checks the cheap invariants, after each task. Throws a {@link Finding}. */
  checkTask({ looks }: World): void {
    const { packetsOut, bytesOut } = this.transport
    const done = { looks, packetsOut: packetsOut - this.#before.packetsOut, bytesOut: bytesOut - this.#before.bytesOut }
    this.#before = { packetsOut, bytesOut }
    for (const key of ['looks', 'packetsOut', 'bytesOut'] as const)
      if (done[key] > this.largest[key]) this.largest[key] = done[key]
    if (looks > MAX_LOOKS_PER_TASK) this.#fail('too-much', `${looks} looks at the clock in one task`)
    if (done.packetsOut > MAX_SENT_PER_TASK) this.#fail('too-much', `${done.packetsOut} packets were sent in one task`)
    if (this.#lastError !== '') this.#fail('escape', this.#lastError)
  }

  /** Checks the more expensive invariants, periodically. Throws a {@link Finding}. */
  checkState(): void {
    const { faults = 0, delegateErrors, members, queued, healthScore } = this.memberlist.metrics()
    if (faults > 0 || delegateErrors > 0)
      this.#fail('escape', `${faults} faults, ${delegateErrors} errors of delegates`)
    if (members > MAX_MEMBERS) this.#fail('too-many', `${members} members`)
    if (healthScore < 0 || healthScore >= brisk.probe.awarenessMaxMultiplier)
      this.#fail('odd-outcome', `a health score of ${healthScore}`)
    for (const [name, { items, bytes }] of Object.entries(queued))
      if (name !== 'control' && (items > MAX_QUEUED_ITEMS || bytes > MAX_QUEUED_BYTES))
        this.#fail('too-much', `${items} items of ${bytes} bytes wait in the class ${name}`)
    const { status } = this.memberlist.self
    if (status !== 'alive') this.#fail('odd-outcome', `strangers made it believe that it is ${status} itself`)
  }

  #fail(kind: Finding['kind'], message: string): never {
    throw new Finding(kind, `${this.name}: ${message}`, {
      stage: 'packets',
      input: this.transport.lastInput,
      as: this.name,
    })
  }
}

/** Creates a plain member, its peer, and a member with a label and encryption. */
export function makeVictims(
  world: World,
  network: MemoryNetwork,
): Readonly<Record<'plain' | 'peer' | 'sealed', Victim>> {
  const { label, encryption } = receivers.sealed
  return {
    plain: new Victim('victim', world, network),
    peer: new Victim('peer', world, network),
    sealed: new Victim('sealed', world, network, { label, encryption }),
  }
}
