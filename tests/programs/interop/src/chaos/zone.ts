/** Controls the process that runs the members of one zone, in the network namespace of one bridge port. */
import { type ChildProcess, spawn } from 'node:child_process'
import type { NodeOptions } from '@hearsay/node'
import { GoPeer } from '@hearsay/test-kit/go/go-peer.ts'
import { memberPort, type Place, trustedNetwork } from '@hearsay/test-kit/namespaces/network.ts'
import { ourZone } from './our-build.ts'

/** The argument of the zone's program. */
export interface ZoneSettings {
  readonly zone: string
  readonly size: number
  readonly firstPort: number
  readonly options: NodeOptions
}

/** The member that appended an entry, and the entry's index in its key's list. */
export interface Receipt {
  readonly holder: string
  readonly position: number
}

let program: Promise<string> | undefined

/** A running zone. Dispose of it with `await using`. */
export class Zone extends GoPeer {
  readonly size: number

  private constructor(process: ChildProcess, size: number) {
    super(process)
    this.size = size
  }

  /** Starts `size` members, and waits until each hosts the sharded state. */
  static async start(zone: string, size: number, options: NodeOptions, { network, port }: Place): Promise<Zone> {
    program ??= ourZone()
    const bindAddress = network.host(port)
    const settings: ZoneSettings = {
      zone,
      size,
      firstPort: memberPort,
      options: { ...trustedNetwork, ...options, bindAddress },
    }
    const command = network.commandIn(port, process.execPath, [await program, JSON.stringify(settings)])
    const started = new Zone(spawn(command.program, command.args), size)
    await started.ready()
    return started
  }

  /** Calls a key from the member with this index. */
  append(member: number, key: string, entry: number): Promise<Receipt> {
    return this.ask('append', { member, key, entry })
  }

  read(key: string): Promise<number[]> {
    return this.ask('read', { key })
  }

  /** Returns how many members each member lists as alive. */
  aliveCounts(): Promise<number[]> {
    return this.ask('aliveCounts')
  }

  /** Counts the links that the zone's members report as relayed. */
  brokenLinks(): Promise<number> {
    return this.ask('brokenLinks')
  }

  /** Describes every suspicion and death that a member has reported. */
  accusations(): string[] {
    return this.events.filter(({ event }) => event === 'suspect' || event === 'fail').map(({ line }) => line!)
  }
}
