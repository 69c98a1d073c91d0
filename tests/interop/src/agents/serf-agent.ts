/** A real Serf agent: Debian's package `serf`. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { freePort } from '../../../../scripts/free-port.mjs'
import { requirePrograms } from '../debian-packages.ts'
import { PATIENCE_MS, waitFor } from '../wait-for.ts'
import { Agent } from './agent.ts'

const execute = promisify(execFile)

/** A member as `serf members` shows it. */
export interface SerfMember {
  readonly name: string
  readonly addr: string
  readonly status: 'alive' | 'leaving' | 'left' | 'failed'
  readonly tags: Readonly<Record<string, string>>
}

/** How it is started. */
export interface SerfAgentOptions {
  readonly tags?: Readonly<Record<string, string>>
  readonly join?: string
  /** Its timing. Default `wan`, which has patience with a busy machine. */
  readonly profile?: 'lan' | 'wan' | 'local'
  /** Base64. */
  readonly encryptionKey?: string
}

/** Not that its own command hung up before the last answer to a query was handed to it: that concerns no member. */
const complaint = /\[(WARN|ERR|ERROR)\](?! agent\.ipc: Failed to stream \w+ to ipc\.client)|panic/

export class SerfAgent extends Agent {
  readonly name: string
  readonly #rpc: string

  private constructor(name: string, address: string, rpc: string, args: readonly string[]) {
    super('serf', ['agent', ...args], address, complaint)
    this.name = name
    this.#rpc = rpc
  }

  /** What the installed one calls itself, and the version of its package. */
  static async version(): Promise<string> {
    requireSerf()
    const { stdout } = await execute('dpkg-query', ['--status', 'serf'])
    return `serf ${/^Version: (.*)$/m.exec(stdout)?.[1]}`
  }

  /** Starts one on free ports of loopback and waits until it answers. */
  static async start(name: string, options: SerfAgentOptions = {}): Promise<SerfAgent> {
    requireSerf()
    const [port, rpcPort] = [await freePort(), await freePort()]
    const { tags = {}, join, profile = 'wan', encryptionKey } = options
    const [address, rpc] = [`127.0.0.1:${port}`, `127.0.0.1:${rpcPort}`]
    const agent = new SerfAgent(name, address, rpc, [
      `-node=${name}`,
      `-bind=${address}`,
      `-rpc-addr=${rpc}`,
      `-profile=${profile}`,
      '-log-level=debug',
      ...Object.entries(tags).flatMap(([key, value]) => ['-tag', `${key}=${value}`]),
      ...(join === undefined ? [] : [`-join=${join}`]),
      ...(encryptionKey === undefined ? [] : [`-encrypt=${encryptionKey}`]),
    ])
    await waitFor('the agent answers', () => agent.members().catch(() => undefined), {
      timeoutMs: PATIENCE_MS,
      view: () => agent.lines,
    })
    return agent
  }

  /** One of the program's commands, asked of this agent; what it prints. */
  async ask(command: string, ...args: readonly string[]): Promise<string> {
    const { stdout } = await execute('serf', [command, `-rpc-addr=${this.#rpc}`, ...args])
    return stdout
  }

  async members(): Promise<readonly SerfMember[]> {
    return (JSON.parse(await this.ask('members', '-format=json')) as { members: readonly SerfMember[] }).members
  }

  /** What this agent shows of one member. */
  async member(name: string): Promise<SerfMember | undefined> {
    return (await this.members()).find((member) => member.name === name)
  }

  /** Sends a user event. */
  async event(name: string, payload = '', { coalesce = true } = {}): Promise<void> {
    await this.ask('event', `-coalesce=${coalesce}`, name, payload)
  }
}

const requireSerf = (): void => requirePrograms('a suite with real Serf agents', { serf: 'serf' })
