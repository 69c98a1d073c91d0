/** Runs a hearsay node in a separate process, built from the working tree or from a release. */
import { spawn } from 'node:child_process'
import type { NodeMetrics, NodeOptions } from '@hearsay/node'
import { GoPeer, type MemberState } from '@hearsay/test-kit/go/go-peer.ts'
import { memberPort, type Place, trustedNetwork } from '@hearsay/test-kit/namespaces/network.ts'
import { withPatience } from '../patience.ts'
import { nodeProgram, type Version } from './build.ts'

/** Node options as plain data, with encryption keys as hex. */
export type ProcessOptions = Omit<NodeOptions, 'encryptionKeys' | 'logger'> & {
  readonly encryptionKeys?: readonly string[]
}

/** An instance of a ring. */
export interface Instance {
  readonly state: string
  readonly tokens: readonly number[]
}

/** A node process, controlled through the Go peers' line protocol. Dispose of it with `await using`. */
export class NodeProcess extends GoPeer {
  readonly name: string
  readonly version: Version

  private constructor(process: ReturnType<typeof spawn>, name: string, version: Version) {
    super(process)
    this.name = name
    this.version = version
  }

  /**
   * Starts a node on a free port of 127.0.0.1 or in an isolated network, and waits until it is listening and has tried
   * its seeds.
   */
  static async start(
    name: string,
    version: Version,
    options: ProcessOptions = {},
    place?: Place,
  ): Promise<NodeProcess> {
    const bind = place
      ? { ...trustedNetwork, bindAddress: place.network.host(place.port), bindPort: memberPort }
      : { bindAddress: '127.0.0.1', bindPort: 0 }
    const args = [await nodeProgram(version), JSON.stringify({ name, ...bind, ...withPatience(options) })]
    const command = place
      ? place.network.commandIn(place.port, process.execPath, args)
      : { program: process.execPath, args }
    const child = spawn(command.program, command.args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const started = new NodeProcess(child, name, version)
    await started.ready()
    return started
  }

  join(address: string): Promise<number> {
    return this.ask('join', { addrs: [address] })
  }

  states(): Promise<MemberState[]> {
    return this.ask('states')
  }

  metrics(): Promise<NodeMetrics> {
    return this.ask('metrics')
  }

  send(to: string, payload: Uint8Array): Promise<void> {
    return this.ask('send', { to, payload: Buffer.from(payload).toString('base64') })
  }

  sendData(to: string, text: string): Promise<void> {
    return this.ask('sendData', { to, text })
  }

  /** Resolves with the members that have not acknowledged the broadcast. */
  broadcast(text: string): Promise<string[]> {
    return this.ask('broadcast', { text })
  }

  /** Resolves with the same text if the member answers. */
  request(to: string, text: string): Promise<string> {
    return this.ask('request', { to, text })
  }

  async keyring(change: 'add' | 'use' | 'remove', key: Uint8Array): Promise<void> {
    await this.ask('keyring', { change, key: Buffer.from(key).toString('hex') })
  }

  /** Sets a text in `count` last-writer maps whose keys start with `key`. */
  write(key: string, name: string, text: string, count = 1): Promise<void> {
    return this.ask('write', { key, name, text, count })
  }

  /** Counts the maps with the prefix `key` that contain the text. */
  written(key: string, name: string, text: string): Promise<number> {
    return this.ask('written', { key, name, text })
  }

  takePart(key: string, instance: string | undefined, tokens: number): Promise<void> {
    return this.ask('takePart', { key, name: instance, tokens })
  }

  ring(key: string): Promise<Readonly<Record<string, Instance>>> {
    return this.ask('ring', { key })
  }

  /** Returns the ring owner of each of `count` keys. */
  owners(key: string, count: number): Promise<readonly string[]> {
    return this.ask('owners', { key, count })
  }

  leave(): Promise<void> {
    return this.ask('leave')
  }

  /** Payloads of user messages so far, as text. */
  messages(): string[] {
    return this.events.flatMap(({ event, payload }) =>
      event === 'message' ? [Buffer.from(payload ?? '', 'base64').toString('latin1')] : [],
    )
  }
}
