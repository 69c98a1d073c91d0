/** Controls a process that runs `program.ts`. Unlike other test nodes it keeps the timeouts of its profile. */
import { spawn } from 'node:child_process'
import type { NodeMetrics, NodeOptions } from '@hearsay/node'
import { GoPeer } from '@hearsay/test-kit/go/go-peer.ts'
import type { Program } from './build.ts'

/** The metrics of a node that concern its connections, as JSON. */
export interface ConnectionCounters {
  readonly transport: NodeMetrics['transport']
  readonly messaging: Pick<NodeMetrics['messaging'], 'openConnections' | 'packetsSent' | 'packetsReceived'> & {
    readonly drops: Readonly<Record<string, number>>
  }
}

export class BusyNode extends GoPeer {
  static async start(program: Program, options: NodeOptions): Promise<BusyNode> {
    const args = [program.path, JSON.stringify({ bindAddress: '127.0.0.1', bindPort: 0, ...options })]
    const node = new BusyNode(spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] }))
    await node.ready()
    return node
  }

  /** From now on every turn of the event loop takes `turnMs`. */
  slowDown(turnMs: number): Promise<void> {
    return this.ask('slowDown', { turnMs })
  }

  /**
   * Resets the recorded suspicions and event-loop delays. A process that is still starting can miss a probe on an
   * overloaded machine.
   */
  async beginMeasurement(): Promise<void> {
    await this.ask('resetTurns')
    this.events.length = 0
  }

  /** The longest turn of the event loop. */
  longestTurnMs(): Promise<number> {
    return this.ask('longestTurnMs')
  }

  updateMeta(text: string): Promise<void> {
    return this.ask('updateMeta', { text })
  }

  /** The metadata of each member, as text. */
  metas(): Promise<Readonly<Record<string, string>>> {
    return this.ask('metas')
  }

  /** The ids of the instances in a ring. */
  instances(key: string): Promise<readonly string[]> {
    return this.ask('instances', { key })
  }

  counters(): Promise<ConnectionCounters> {
    return this.ask('counters')
  }

  /** Every suspicion and failure that this member has reported, such as `fail slow`. */
  accusations(): string[] {
    return this.events.flatMap(({ event, name }) => (event === 'suspect' || event === 'fail' ? `${event} ${name}` : []))
  }
}
