/** Benchmarks receiving a packet, from its bytes to the updated member table. */
import { equalBytes } from '@hearsay/encoding/internal'
import { MembershipDriver } from '@hearsay/membership/src/io/driver.ts'
import { Counters } from '@hearsay/membership/src/io/metrics.ts'
import { Network } from '@hearsay/membership/src/io/network.ts'
import type { NetworkSettings } from '@hearsay/membership/src/io/streams.ts'
import type { Machine } from '@hearsay/membership/src/machine/machine.ts'
import { nodeSystem } from '@hearsay/membership/src/options/system.ts'
import type { Effect } from '@hearsay/membership/src/types/inputs-effects.ts'
import type { Transport } from '@hearsay/transport/src/transport.ts'
import { Keyring } from '@hearsay/wire'
import type { Item } from '../item.ts'
import { from, label, lazily, machineOf, viewOf, whenDone } from './member.ts'
import { key, oneAfterTheOther, PARTS, packetsOf } from './packets.ts'

/** Builds a member's receive path without sockets or timers. Its output is discarded. */
function memberOn(machine: Machine, encrypted: boolean): (packet: Uint8Array) => void {
  let afterIo: (() => void) | undefined
  const system = {
    now: () => performance.now(),
    arm: () => () => {},
    afterIo: (callback: () => void) => {
      afterIo = callback
    },
  }
  const counters = new Counters()
  const encryption = { keyring: new Keyring(encrypted ? [key] : []) }
  const settings: NetworkSettings = {
    transport: { packetBudgetBytes: 1400, send: () => {} } as unknown as Transport,
    system: { ...nodeSystem(), ...system },
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    label,
    labelMode: 'strict',
    encryption,
    admission: { encryption },
    compression: 'lzw',
    streamCompression: 'if-smaller',
    maxDecompressedBytes: 40 * 1024 * 1024,
    tuning: { streamTimeoutMs: 10_000 },
  }
  const network = new Network(settings, counters, (input) => driver.input(input))
  const host = {
    perform: (effect: Effect) => {
      if (effect.kind === 'send-packet') network.send(effect)
      else if (effect.kind === 'ignored') counters.ignored.add(effect.reason)
    },
    activity: 0,
    receivedBytes: 0,
  }
  const driver = new MembershipDriver(machine, host, system, 500)
  return (packet) => {
    network.onPacket(from, packet)
    afterIo?.()
    afterIo = undefined
  }
}

function itemFor(others: number, what: 'known' | 'new', encrypted: boolean): Item {
  // Enough packets to cover every known member once, or to add half as many new members.
  const count = Math.floor((what === 'known' ? others : others / 2) / PARTS)
  const packets = lazily(() => packetsOf(count, what === 'known' ? 0 : others, encrypted))
  const subject = `packets-${what}-${others}-${encrypted}`
  const member = () => {
    const machine = machineOf(others)
    return { machine, receive: memberOn(machine, encrypted) }
  }
  let current: ReturnType<typeof member> | undefined
  whenDone(() => {
    current = undefined
  })
  let turn = 0
  const renew = (): void => {
    current = member()
    turn = 0
  }
  const work = (): number => {
    current ??= member()
    const packet = packets()[turn]!
    current.receive(packet)
    turn = (turn + 1) % count
    return packet.length
  }
  return {
    group: 'packets',
    name: `packet of 16 ${what} in, n = ${others.toLocaleString('en')}${encrypted ? ', encrypted' : ''}`,
    target: encrypted ? 1 : 0.6,
    library: 'memberlist',
    operation: `ingest/${what}/${others}/${encrypted ? 'encrypted' : 'plain'}`,
    subject,
    inputs: () => ({ [subject]: oneAfterTheOther(packets()) }),
    agrees: (golden) => {
      renew()
      work()
      return equalBytes(viewOf(current!.machine), golden)
    },
    work,
    isLarge: others > 1000,
    ...(what === 'new' ? { renewal: { every: count, renew } } : {}),
  }
}

/** Items for packets of alive messages about known members and about new ones. */
export const packetItems = (): Item[] =>
  [false, true].flatMap((encrypted) =>
    [1000, 10_000].flatMap((others) => (['known', 'new'] as const).map((what) => itemFor(others, what, encrypted))),
  )
