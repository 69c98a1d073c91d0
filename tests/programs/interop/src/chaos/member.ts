/** One member of a chaos cluster: a Go or hearsay process in the network namespace of one bridge port. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { GoPeer, type MemberState } from '@hearsay/test-kit/go/go-peer.ts'
import { memberPort, type Network } from '@hearsay/test-kit/namespaces/network.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { type Line, meaning, type Report } from './report.ts'

/** Which implementation a member runs. */
export type Side = 'go' | 'ours'

/** How a member is started. */
export interface MemberOptions {
  readonly name: string
  readonly side: Side
  readonly network: Network
  /** The member's bridge port. */
  readonly port: number
  /** Path of the hearsay member program. */
  readonly ourProgram: string
  /** Disables the TCP fallback ping after an unanswered UDP ping. Default false. */
  readonly disableTcpPings?: boolean
  /** Called with each of the member's reports as it arrives. */
  readonly report: (report: Report) => void
}

/** A running member process. Both implementations use the Go peer's line protocol. */
export class ChaosMember extends GoPeer {
  readonly name: string
  readonly side: Side
  readonly port: number
  readonly #process: ReturnType<typeof spawn>

  private constructor(process: ReturnType<typeof spawn>, { name, side, port, report }: MemberOptions) {
    super(process)
    this.#process = process
    this.name = name
    this.side = side
    this.port = port
    // Reads the output a second time, to timestamp each line on arrival.
    createInterface({ input: process.stdout! }).on('line', (text) => {
      const atMs = performance.now()
      const line = JSON.parse(text) as Line
      if (line.event !== undefined) for (const meant of meaning[side](line, name)) report({ atMs, by: name, ...meant })
    })
  }

  /**
   * Starts a member at its bridge port's current address, and waits until it is listening. Does not join the cluster.
   */
  static async start(options: MemberOptions): Promise<ChaosMember> {
    const { name, side, network, port, ourProgram, disableTcpPings = false } = options
    const settings = {
      name,
      bind: network.host(port),
      'bind-port': memberPort,
      'disable-tcp-pings': disableTcpPings,
    }
    const args = Object.entries(settings).map(([flag, value]) => `--${flag}=${value}`)
    const { program, args: all } =
      side === 'go'
        ? network.commandIn(port, goBinary('memberlist-peer'), args)
        : network.commandIn(port, process.execPath, [ourProgram, ...args])
    const member = new ChaosMember(spawn(program, all), options)
    await member.ready()
    return member
  }

  /** Returns the full member table. A paused member does not respond. */
  states(): Promise<MemberState[]> {
    return this.ask('states')
  }

  join(...addresses: readonly string[]): Promise<number> {
    return this.ask('join', { addrs: addresses })
  }

  /** Makes the member send `perSecond` packets a second to every other member. 0 stops the traffic. */
  chatter(perSecond: number): Promise<void> {
    return this.ask('chatter', { perSecond })
  }

  /** Pauses the process with SIGSTOP, so that its socket buffers fill. Resolves once it is paused. */
  async stop(): Promise<void> {
    this.#process.kill('SIGSTOP')
    await waitFor(`${this.name} stands still`, () =>
      / T /.test(readFileSync(`/proc/${this.#process.pid}/stat`, 'utf8')),
    )
  }

  /** Resumes the process with SIGCONT. */
  continue(): void {
    this.#process.kill('SIGCONT')
  }
}
