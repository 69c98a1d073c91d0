/** A real Serf agent: Debian's package `serf`. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { PATIENCE_MS, waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { Agent } from './agent.ts'

const execute = promisify(execFile)

/** A member as `serf members` shows it. */
export interface SerfMember {
  readonly name: string
  readonly addr: string
  readonly status: 'alive' | 'leaving' | 'left' | 'failed'
  readonly tags: Readonly<Record<string, string>>
}

/** Startup options of a Serf agent. */
export interface SerfAgentOptions {
  readonly tags?: Readonly<Record<string, string>>
  readonly join?: string
  /** Serf timing profile. Default `wan`, whose timeouts tolerate a busy machine. */
  readonly profile?: 'lan' | 'wan' | 'local'
  /** Encryption key, in base64. */
  readonly encryptionKey?: string
}

/**
 * Matches warnings and errors, except for a CLI client that disconnects before the last query response, which affects
 * no member. The agent notices that in its next write, or as a reset if the client has left a response unread.
 */
const complaint =
  /\[(WARN|ERR|ERROR)\](?! agent\.ipc: (Failed to stream [\w ]+ to ipc\.client|.*connection reset by peer))|panic/

export class SerfAgent extends Agent {
  readonly name: string
  readonly #rpc: string

  private constructor(name: string, address: string, rpc: string, args: readonly string[]) {
    super('serf', ['agent', ...args], address, complaint)
    this.name = name
    this.#rpc = rpc
  }

  /** Returns the version that the installed program reports, and the version of its package. */
  static async version(): Promise<string> {
    requireSerf()
    const { stdout } = await execute('dpkg-query', ['--status', 'serf'])
    return `serf ${/^Version: (.*)$/m.exec(stdout)?.[1]}`
  }

  /** Starts an agent on free loopback ports, and waits until it responds. */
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

  /** Runs a `serf` command against this agent, and returns its output. */
  async ask(command: string, ...args: readonly string[]): Promise<string> {
    const { stdout } = await execute('serf', [command, `-rpc-addr=${this.#rpc}`, ...args])
    return stdout
  }

  async members(): Promise<readonly SerfMember[]> {
    return (JSON.parse(await this.ask('members', '-format=json')) as { members: readonly SerfMember[] }).members
  }

  /** Returns this agent's record of a member. */
  async member(name: string): Promise<SerfMember | undefined> {
    return (await this.members()).find((member) => member.name === name)
  }

  /** Sends a user event. */
  async event(name: string, payload = '', { coalesce = true } = {}): Promise<void> {
    await this.ask('event', `-coalesce=${coalesce}`, name, payload)
  }
}

const requireSerf = (): void => requirePrograms({ serf: 'serf' })
