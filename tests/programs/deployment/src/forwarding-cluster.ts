/** Runs the sample of docs/streams.md as processes with a key. It gets an application, and reports its state. */
import { type ChildProcess, fork } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type ClientRequest, type IncomingMessage, type RequestOptions, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { build } from 'esbuild'
import { expect } from 'vitest'
import { soon } from './recipe-cluster.ts'

export const FRAMEWORKS = ['http', 'express', 'fastify'] as const
export type Framework = (typeof FRAMEWORKS)[number]
export const ROOMS: readonly string[] = Array.from({ length: 40 }, (_, index) => `room-${index}`)

export const manualPage = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../../../docs', name), 'utf8')

/** The compiler checks this copy of the manual's sample. */
export const sample: string = readFileSync(join(import.meta.dirname, 'sticky-sample.ts'), 'utf8')

const options = `{ name: process.env.NAME, join: JSON.parse(process.env.SEEDS), encryptionKeys: process.env.KEY,
  bindAddress: '127.0.0.1', bindPort: 0 }`

const reports = `import { application, counts, recordIn } from './forwarding-app.mjs'
const server = application
recordIn(ring)
server.on('listening', () => process.send({ address: node.address, port: server.address().port }))
process.on('message', (rooms) => process.send({
  ...counts,
  instances: ring.working().length,
  owners: rooms.map((room) => ring.owner(room)?.instance.id),
}))
process.channel.unref()`

const program = sample
  .replace(/^const server = .*$/m, reports)
  .replace("url.searchParams.get('room')", "url.pathname.split('/')[2]")
  .replace('createNode()', `createNode(${options})`)
  .replace("3000, '0.0.0.0'", "0, '127.0.0.1'")

export interface Replica {
  readonly name: string
  readonly framework: Framework
  readonly address: string
  readonly port: number
  readonly child: ChildProcess
}

interface Status {
  /** Uploads that the application has begun to read, and those that then failed. */
  readonly started: number
  readonly aborted: number
  /** Bytes of endless downloads. */
  readonly produced: number
  readonly instances: number
  /** In the order of {@link ROOMS}. */
  readonly owners: readonly string[]
}

export async function statusOf({ child }: Replica): Promise<Status> {
  child.send(ROOMS)
  return (await once(child, 'message'))[0]
}

export const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

/** Starts a request. Unless `options` has an agent, it uses a new connection. */
export function begin({ port }: Replica, path: string, options: RequestOptions = {}) {
  const sent: ClientRequest = request({ host: '127.0.0.1', port, path: `/rooms/${path}`, agent: false, ...options })
  const response = new Promise<IncomingMessage>((resolve, reject) => sent.on('response', resolve).on('error', reject))
  const result = async (): Promise<string> => `${(await response).statusCode} ${await text(await response)}`
  return { sent, response, result }
}

export function call(edge: Replica, path: string, options?: RequestOptions, body?: Uint8Array): Promise<string> {
  const { sent, result } = begin(edge, path, options)
  sent.end(body)
  return result()
}

export class ForwardingCluster {
  /** The replicas that a load balancer would use, oldest first. */
  replicas: Replica[] = []
  /** What the processes have written to standard error. */
  warnings = ''
  readonly #children: ChildProcess[] = []
  readonly #directory = mkdtempSync(join(tmpdir(), 'hearsay-forwarding-'))
  readonly #program = join(this.#directory, 'server.mjs')
  readonly #ledger = join(this.#directory, 'ledger')
  readonly #key = randomBytes(32).toString('base64')

  /** Starts one replica for each framework. */
  async open(): Promise<void> {
    await build({
      stdin: { contents: program, resolveDir: import.meta.dirname },
      outfile: this.#program,
      bundle: true,
      platform: 'node',
      format: 'esm',
      conditions: ['@hearsay/source'],
      banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
    })
    const [first, ...others] = FRAMEWORKS
    await this.start(first)
    await Promise.all(others.map((framework) => this.start(framework)))
    await this.settled()
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL')
    rmSync(this.#directory, { recursive: true, force: true })
  }

  async start(framework: Framework): Promise<void> {
    const name = `${framework}-${this.#children.length}`
    const seeds = JSON.stringify(this.replicas.map(({ address }) => address))
    const env = { NAME: name, FRAMEWORK: framework, SEEDS: seeds, KEY: this.#key, LEDGER: this.#ledger }
    const child = fork(this.#program, { env, execArgv: [], silent: true })
    this.#children.push(child)
    child.stderr!.on('data', (chunk) => (this.warnings += chunk))
    const [ready] = await Promise.race([once(child, 'message'), once(child, 'close')])
    expect(ready, this.warnings).toHaveProperty('port')
    this.replicas.push({ name, framework, child, ...ready })
  }

  /** Takes a replica out of {@link replicas}, as a load balancer does before a deploy stops it. */
  deregister(replica: Replica): void {
    this.replicas = this.replicas.filter((other) => other !== replica)
  }

  async stop(replica: Replica, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    this.deregister(replica)
    const exited = once(replica.child, 'exit')
    replica.child.kill(signal)
    expect(await exited, this.warnings).toEqual(signal === 'SIGTERM' ? [0, null] : [null, 'SIGKILL'])
  }

  /** Waits until every replica has exactly the running ones in its ring. */
  settled(): Promise<void> {
    return this.#everywhere({ instances: this.replicas.length })
  }

  /** Returns a line for each numbered request that an application has started, also in a process that has ended. */
  ledger(): { readonly id: string; readonly member: string; readonly isOwner: boolean }[] {
    const lines = readFileSync(this.#ledger, 'utf8').trim().split('\n')
    return lines.map((line) => JSON.parse(line))
  }

  /** Returns the replica of a framework, the two others, and a room that it owns. */
  async roles(framework: Framework): Promise<{ owner: Replica; edge: Replica; third: Replica; room: string }> {
    const owner = this.replicas.find((replica) => replica.framework === framework)!
    const [edge, third] = this.replicas.filter((replica) => replica !== owner) as [Replica, Replica]
    return { owner, edge, third, room: await this.roomOf(owner) }
  }

  async roomOf(owner: Replica): Promise<string> {
    return ROOMS[(await statusOf(owner)).owners.indexOf(owner.name)]!
  }

  #everywhere(status: Partial<Status>): Promise<void> {
    return soon(async () => {
      for (const replica of this.replicas) expect(await statusOf(replica)).toMatchObject(status)
    })
  }
}
