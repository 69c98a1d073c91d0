// Goal: while zones A and B have no link and C reaches both, no member is suspected, no key moves, and no call fails,
// is lost or runs twice. Method: each zone is a process of default nodes in a network namespace. The test appends
// unique entries to sharded lists through every member, and compares its ledger of the receipts with the final lists.
import { setTimeout as sleep } from 'node:timers/promises'
import { announcedSeed, Chance } from '@hearsay/test-kit/chance.ts'
import { links, onLinks } from '@hearsay/test-kit/namespaces/faults.ts'
import { memberPort, Network } from '@hearsay/test-kit/namespaces/network.ts'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { raisePriority } from '@hearsay/test-kit/processes/programs.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { beforeAll, it } from 'vitest'
import { type Receipt, Zone } from '../src/chaos/zone.ts'

const SEED = announcedSeed()
const [A, B, C] = [0, 1, 2]
/** Outlasts the ring's heartbeat timeout of a minute. */
const FAULT_MS = 70_000
/** Time for the ring to spread after the start, and for calls to return to the repaired link. */
const SETTLE_MS = 5000
const CALL_INTERVAL_MS = 200
const keys = Array.from({ length: 64 }, (_, index) => `key-${index}`)
const between = [...links([A], [B]), ...links([B], [A])]

/** Each breaks the link between A and B, and returns the function that repairs it. */
const faults = {
  async drop(network: Network) {
    await network.faults.set(onLinks(between, 100))
    return () => network.faults.heal()
  },
  async reject(network: Network) {
    const firewall = (port: number, rules: string) => {
      const { program, args } = network.commandIn(port, 'nft', ['-f', '-'])
      return run(program, args, rules)
    }
    await Promise.all(between.map(({ from, to }) => firewall(to, rejectFrom(network.host(from)))))
    return () => Promise.all(between.map(({ to }) => firewall(to, 'delete table ip firewall\n')))
  },
}

/** Lets resets and ICMP errors in, so that the other side's rejections arrive. */
const rejectFrom = (host: string): string => `table ip firewall {
  chain input {
    type filter hook input priority 0
    ip saddr ${host} tcp flags & rst == 0 reject with tcp reset
    ip saddr ${host} meta l4proto udp reject
  }
}
`

let lastTurn = Promise.resolve()

/** Lets one cluster start at a time. Five at once saturate two cores, and their members miss probes. */
async function turnToStart() {
  const previous = lastTurn
  let end = () => {}
  lastTurn = new Promise((resolve) => {
    end = resolve
  })
  await previous
  return { end, [Symbol.dispose]: end }
}

// A process that waits a second for a core is rightly suspected.
beforeAll(() => raisePriority())

it.concurrent.for([
  [3, 3, 'udp', 'drop'],
  [3, 3, 'udp', 'reject'],
  [3, 3, 'tcp', 'drop'],
  [3, 3, 'tcp', 'reject'],
  // A's member has more unreachable peers than the transport has writers for probes.
  [1, 20, 'tcp', 'drop'],
] as const)(
  'zones of %i, %i and 1 keep their members, keys and calls across a broken link: %s, %s',
  async ([sizeOfA, sizeOfB, transport, fault], { expect }) => {
    const scenario = `zones-${sizeOfA}-${sizeOfB}-${transport}-${fault}`
    await using network = await Network.make(scenario, 3)
    const joining = { transport, join: [`${network.host(C)}:${memberPort}`] }
    using turn = await turnToStart()
    await using c = await Zone.start('c', 1, { transport }, { network, port: C })
    await using a = await Zone.start('a', sizeOfA, joining, { network, port: A })
    await using b = await Zone.start('b', sizeOfB, joining, { network, port: B })
    const zones = [a, b, c]
    const isComplete = (count: number) => count === a.size + b.size + c.size
    for (const zone of zones) await waitFor('all know all', async () => (await zone.aliveCounts()).every(isComplete))
    turn.end()
    await sleep(SETTLE_MS)
    const ledger = new Ledger()
    const callEveryKey = () => Promise.all(zones.flatMap((zone) => keys.map((key) => ledger.call(zone, key))))
    await callEveryKey()

    // Starting 20 members in one process can stall it for longer than a probe timeout, before any link is broken.
    const excused = sizeOfB === 20 ? zones.flatMap((zone) => zone.accusations()) : []
    const duringStart = new Set(excused.filter((line) => line.includes(' suspect ')))
    const traffic = ledger.keepCalling(zones, FAULT_MS + SETTLE_MS)
    const repair = await faults[fault](network)
    await sleep(FAULT_MS)
    const brokenLinks = await a.brokenLinks()
    await repair()
    await traffic
    await callEveryKey()

    const accusations = zones.flatMap((zone) => zone.accusations()).filter((line) => !duringStart.has(line))
    const { calls, slowestMs, failures } = ledger
    console.log(JSON.stringify({ scenario, calls, slowestMs, brokenLinks, accusations: accusations.length }))
    expect.soft(brokenLinks, 'relayed links').toBeGreaterThan(0)
    expect.soft(accusations.slice(0, 20), `the first of ${accusations.length} accusations`).toEqual([])
    expect.soft(failures, 'failed calls').toEqual([])
    expect.soft(ledger.movedKeys(), 'moved keys').toEqual([])
    for (const key of keys) expect([...(await c.read(key)).entries()], key).toEqual(ledger.acknowledged(key))
  },
)

/** Makes calls, and records their outcomes outside the members' processes. */
class Ledger {
  calls = 0
  slowestMs = 0
  readonly failures: string[] = []
  readonly #chance = new Chance(SEED)
  readonly #receipts = new Map(keys.map((key) => [key, [] as (Receipt & { entry: number })[]]))

  /** Appends a new entry through a random member of the zone. */
  async call(zone: Zone, key: string): Promise<void> {
    const entry = this.calls++
    const startMs = performance.now()
    await zone.append(this.#chance.below(zone.size), key, entry).then(
      (receipt) => this.#receipts.get(key)!.push({ ...receipt, entry }),
      (error: Error) => this.failures.push(`entry ${entry}: ${error.message}`),
    )
    this.slowestMs = Math.max(this.slowestMs, Math.round(performance.now() - startMs))
  }

  /** Calls random keys from each zone at a fixed rate, and resolves when all calls have settled. */
  async keepCalling(zones: readonly Zone[], durationMs: number): Promise<void> {
    const calls: Promise<void>[] = []
    const endMs = performance.now() + durationMs
    while (performance.now() < endMs) {
      for (const zone of zones) calls.push(this.call(zone, this.#chance.pick(keys)))
      await sleep(CALL_INTERVAL_MS)
    }
    await Promise.all(calls)
  }

  movedKeys(): string[] {
    return keys.filter((key) => new Set(this.#receipts.get(key)!.map(({ holder }) => holder)).size > 1)
  }

  /** Returns the entries that a key's list must have, in order. */
  acknowledged(key: string): (readonly [position: number, entry: number])[] {
    const entries = this.#receipts.get(key)!.map(({ position, entry }) => [position, entry] as const)
    return entries.sort(([one], [other]) => one - other)
  }
}
