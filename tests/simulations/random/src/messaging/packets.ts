/** Stands in for membership in one process: sends probes and gossip beside the other traffic, and answers probes. */

import type { PacketEndpoint } from '@hearsay/membership/src/io/carried-packets.ts'
import type { MessagingHost } from '@hearsay/messaging/src/sessions/host.ts'
import type { Journal } from './journal.ts'
import type { Process } from './network.ts'

type Carrier = Parameters<NonNullable<MessagingHost['carryPackets']>>[0]

type PacketKind = 'ping' | 'ack' | 'gossip'

/** A packet that was sent over a connection. */
interface CarriedPacket {
  readonly sender: Process
  readonly to: string
  readonly kind: PacketKind
  arrivals: number
  resends: number
}

/** The packets of one run. In this network the address of a member is its name. */
export class Packets {
  readonly #journal: Journal
  readonly #carriers = new Map<Process, Carrier>()
  readonly #packets = new Map<number, CarriedPacket>()
  #lastNumber = 0

  constructor(journal: Journal) {
    this.#journal = journal
  }

  endpoint(process: Process, carrier: Carrier): PacketEndpoint {
    this.#carriers.set(process, carrier)
    return {
      probeTimeoutMs: 500,
      memberCount: () => process.view.size + 1,
      receive: (from, bytes) => {
        const packet = this.#find(bytes)
        packet.arrivals++
        const isRight = packet.sender.member === from && packet.to === process.member
        this.#journal.check('packets', isRight, process.member, () => `a packet for ${packet.to} came from ${from}`)
        if (packet.kind === 'ping') this.send(process, from, 'ack')
      },
      resend: (_to, bytes) => void this.#find(bytes).resends++,
    }
  }

  send(sender: Process, to: string, kind: PacketKind): void {
    const carrier = this.#carriers.get(sender)
    if (!carrier || !sender.isUp || !sender.view.has(to)) return
    const number = ++this.#lastNumber
    const bytes = Buffer.alloc(4)
    bytes.writeUInt32BE(number)
    this.#packets.set(number, { sender, to, kind, arrivals: 0, resends: 0 })
    if (carrier.send(to, to, bytes, kind === 'gossip' ? 'gossip' : 'probe')) this.#journal.count('packet carried')
    else this.#packets.delete(number)
  }

  /** Checks the packet invariant. Call it at the end of the run. */
  judge(): void {
    for (const { sender, to, kind, arrivals, resends } of this.#packets.values()) {
      const isRight = kind === 'gossip' ? resends === 0 : resends <= 1 && (arrivals + resends > 0 || !sender.isUp)
      const what = (): string => `a ${kind} for ${to} arrived ${arrivals} times and was resent ${resends} times`
      this.#journal.check('packets', isRight && arrivals <= 1, sender.member, what)
    }
  }

  #find(bytes: Uint8Array): CarriedPacket {
    return this.#packets.get(Buffer.from(bytes).readUInt32BE())!
  }
}
