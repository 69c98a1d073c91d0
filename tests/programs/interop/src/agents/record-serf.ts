/**
 * Records the messages that Serf agents send to a member, along with the commands that caused them. The resulting
 * vectors are independent of hearsay's encoder.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '@hearsay/encoding'
import { lan, Memberlist } from '@hearsay/membership'
import { PATIENCE_MS, waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { udpTcpTransport } from '@hearsay/transport'
import { SerfAgent } from './serf-agent.ts'

/** One line of the file. */
interface Line {
  readonly id: string
  readonly agent: string
  /** The command or configuration given to the agent. */
  readonly told: Readonly<Record<string, unknown>>
  /** The bytes that the agent sent, as hex: metadata, a message or its push/pull state. */
  readonly hex: string
}

const file = join(import.meta.dirname, '../../vectors/serf/messages.jsonl')
const payloadOf = (length: number): string => 'hearsay '.repeat(length).slice(0, length)

export async function main(): Promise<number> {
  const agent = await SerfAgent.version()
  const lines: Line[] = []
  const line = (id: string, told: Line['told'], bytes: Uint8Array): void => {
    lines.push({ id, agent, told, hex: toHex(bytes) })
  }
  const tags = { role: 'web', dc: 'eu', note: payloadOf(40) }
  await using first = await SerfAgent.start('serf-1', { tags })
  await using listener = await Listener.join(first.address)
  line('meta', { tags }, listener.metaOf('serf-1'))
  line('meta/none', { tags: {} }, await metaOfAgent(listener, first, 'serf-0', {}))

  for (const [name, payload, coalesce] of [
    ['deploy', 'v1.2.3', true],
    ['restart', '', false],
    ['long', payloadOf(300), true],
  ] as const) {
    await first.event(name, payload, { coalesce })
    line(`event/${name}`, { name, payload, coalesce }, await listener.message(3, name))
  }
  await first.ask('query', '-timeout=1s', '-no-ack', 'uptime', 'payload')
  line('query/uptime', { name: 'uptime', payload: 'payload', ack: false }, await listener.message(4, 'uptime'))
  await first.ask('query', '-timeout=1s', '-node=serf-1', '-tag=role=w.*', '-relay-factor=1', 'filtered')
  const filters = { nodes: ['serf-1'], tags: { role: 'w.*' } }
  line('query/filtered', { name: 'filtered', ack: true, filters }, await listener.message(4, 'filtered'))

  await using second = await SerfAgent.start('serf-2', { join: first.address })
  line('join', { node: 'serf-2' }, await listener.message(1, 'serf-2'))
  await second.ask('leave')
  line('leave', { node: 'serf-2', prune: false }, await listener.message(0, 'serf-2'))

  await using third = await SerfAgent.start('serf-3', { join: first.address })
  await third.kill()
  await waitFor('its end is noticed', async () => (await first.member('serf-3'))?.status === 'failed', {
    timeoutMs: PATIENCE_MS,
  })
  await first.ask('force-leave', '-prune', 'serf-3')
  line('leave/prune', { node: 'serf-3', prune: true }, await listener.message(0, 'serf-3'))

  await using last = await Listener.join(first.address)
  const events = ['deploy', 'restart', 'long']
  line('state', { left: ['serf-2', 'serf-0'], members: ['serf-1'], events }, last.state())
  mkdirSync(join(file, '..'), { recursive: true })
  writeFileSync(file, lines.map((each) => `${JSON.stringify(each)}\n`).join(''))
  console.log(`${lines.length} lines of ${agent}: ${file}`)
  return 0
}

async function metaOfAgent(
  listener: Listener,
  to: SerfAgent,
  name: string,
  tags: Readonly<Record<string, string>>,
): Promise<Uint8Array> {
  await using agent = await SerfAgent.start(name, { join: to.address, tags })
  await waitFor('it is listed', () => listener.has(name))
  const meta = listener.metaOf(name)
  await agent.ask('leave')
  return meta
}

/** A passive member that records what it receives. */
class Listener {
  readonly #memberlist: Memberlist
  readonly #messages: Uint8Array[] = []
  #state: Uint8Array = new Uint8Array(0)

  private constructor() {
    this.#memberlist = new Memberlist({
      name: `listener-${process.pid}-${performance.now()}`,
      transport: udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }),
      tuning: lan,
      delegateProtocol: { min: 2, max: 5, current: 5 },
    })
    this.#memberlist.use({
      onMessage: (payload) => this.#messages.push(payload.slice()),
      mergeRemoteState: (state) => {
        this.#state = state.slice()
      },
    })
  }

  static async join(address: string): Promise<Listener> {
    const listener = new Listener()
    await listener.#memberlist.start()
    await listener.#memberlist.join([address])
    return listener
  }

  has(name: string): boolean {
    return this.#memberlist.member(name) !== undefined
  }

  metaOf(name: string): Uint8Array {
    return this.#memberlist.member(name)!.meta
  }

  /** Returns the user state received in the join's push/pull. */
  state(): Uint8Array {
    return this.#state
  }

  /** Waits for the first message of `type` that contains `text`. */
  message(type: number, text: string): Promise<Uint8Array> {
    return waitFor(`a message of type ${type} about ${text}`, () =>
      this.#messages.find((bytes) => bytes[0] === type && Buffer.from(bytes).includes(text)),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#memberlist.leave()
    await this.#memberlist.close()
  }
}
