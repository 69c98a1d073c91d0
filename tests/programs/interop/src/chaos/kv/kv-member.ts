/** One member with a store: a process, dskit's or ours, in the namespace of one port of a network. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { GoPeer } from '@hearsay/test-kit/go/go-peer.ts'
import { memberPort, type Network } from '@hearsay/test-kit/namespaces/network.ts'
import type { Operation } from './operation.ts'
import { type View, viewOf } from './view.ts'

/** Timing settings for both dskit and hearsay members, in seconds. */
export interface StoreTiming {
  readonly pushPull: number
  readonly rejoin: number
  readonly leftIngesters: number
  readonly obsoleteEntries: number
}

/** How a member is started. */
export interface KvMemberOptions {
  readonly name: string
  readonly isOurs: boolean
  readonly network: Network
  readonly port: number
  readonly seeds: readonly string[]
  readonly ourProgram: string
  /** Parent of the hearsay members' data directories, which are named after the members. */
  readonly dataDir: string
  readonly timing: StoreTiming
}

/** The value of a written entry. */
export interface EntryValue {
  readonly addr: string
  readonly tokens: readonly number[]
}

/** Timeout for confirmations, and the fraction of members that must confirm. */
export interface ProofWanted {
  readonly fraction: number
  readonly waitMs: number
}

/** A running process. */
export class KvMember extends GoPeer {
  readonly name: string
  readonly isOurs: boolean

  private constructor(process: ReturnType<typeof spawn>, { name, isOurs }: KvMemberOptions) {
    super(process)
    this.name = name
    this.isOurs = isOurs
  }

  /** Starts the process, and waits until it is listening and has tried its seeds. */
  static async start(options: KvMemberOptions): Promise<KvMember> {
    const { network, port, isOurs, ourProgram } = options
    const { program, args } = isOurs
      ? network.commandIn(port, process.execPath, [ourProgram, ...ourFlags(options)])
      : network.commandIn(port, goBinary('dskit-peer'), goFlags(options))
    const member = new KvMember(spawn(program, args), options)
    await member.ready()
    return member
  }

  /**
   * Performs an operation, and resolves to its timestamp in Unix seconds, or to null for a no-op. A hearsay member then
   * starts waiting for confirmations. Rejects if the process exits or the store rejects the operation.
   */
  async perform(operation: Operation, value: EntryValue, wanted: ProofWanted): Promise<number | null> {
    const { id, kind, key, name } = operation
    const command = { write: 'register', remove: 'unregister', delete: 'delete' }[kind]
    return this.ask(command, { key, instance: name, state: 'ACTIVE', zone: '', ...value, operation: id, ...wanted })
  }

  /** Returns the result of waiting for confirmations. Supported only by hearsay members. */
  proof(
    operation: Operation,
    waitMs: number,
  ): Promise<{ readonly confirmed: boolean; readonly proven: readonly string[] }> {
    return this.ask('proof', { operation: operation.id }, waitMs + 10_000)
  }

  /** Returns a snapshot of the store. */
  async view(): Promise<View> {
    const state = (await this.ask<string | null>('state')) ?? ''
    return viewOf(new Uint8Array(Buffer.from(state, 'base64')))
  }

  /** Returns the entries that the member marks as old after a break in contact with the Go members. */
  async remembered(): Promise<Pick<Operation, 'key' | 'name'>[]> {
    return this.isOurs ? this.ask('remembered') : []
  }

  /** Leaves the cluster and exits, as in a graceful restart. */
  async leave(): Promise<void> {
    await this.ask('stop', {}, 60_000)
    await this.kill()
  }
}

function ourFlags({ name, network, port, seeds, dataDir, timing }: KvMemberOptions): string[] {
  return [
    `--name=${name}`,
    `--bind=${network.host(port)}`,
    `--bind-port=${memberPort}`,
    `--data-dir=${join(dataDir, name)}`,
    `--push-pull-ms=${timing.pushPull * 1000}`,
    `--rejoin-ms=${timing.rejoin * 1000}`,
    `--left-ingesters-ms=${timing.leftIngesters * 1000}`,
    `--obsolete-entries-ms=${timing.obsoleteEntries * 1000}`,
    ...seeds.map((seed) => `--join=${seed}`),
  ]
}

function goFlags({ name, network, port, seeds, timing }: KvMemberOptions): string[] {
  return [
    `-memberlist.nodename=${name}`,
    '-memberlist.randomize-node-name=false',
    `-memberlist.bind-addr=${network.host(port)}`,
    `-memberlist.bind-port=${memberPort}`,
    `-memberlist.pullpush-interval=${timing.pushPull}s`,
    `-memberlist.rejoin-interval=${timing.rejoin}s`,
    `-memberlist.left-ingesters-timeout=${timing.leftIngesters}s`,
    `-memberlist.obsolete-entries-timeout=${timing.obsoleteEntries}s`,
    // A member that starts while no seed is reachable retries quickly.
    '-memberlist.max-join-backoff=2s',
    ...seeds.map((seed) => `-memberlist.join=${seed}`),
  ]
}
