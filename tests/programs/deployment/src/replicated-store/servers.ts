/** Runs the processes of examples/replicated-store behind a load balancer. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { build } from 'esbuild'

/** Maximum number of processes that one test starts. Each has its own port. */
const MAX_SERVERS = 16
/** A join copies hundreds of MiB, after the joins ahead of it. That takes minutes on an overloaded machine. */
const JOIN_TIMEOUT_MS = 480_000

interface Memory {
  readonly rssBytes: number
  /** The size of the stored entries. */
  readonly dataBytes: number
}

export interface Report {
  readonly name: string
  readonly keyCount: number
  /** The maximums since the previous report. */
  readonly peak: Memory
}

interface Server {
  readonly child: ChildProcess
  readonly address: string
  readonly exited: Promise<unknown[]>
  /** Set while the server gets requests. */
  url: string | undefined
  inFlight: number
}

export class Servers {
  /** What the processes have printed. */
  output = ''
  readonly #folder = mkdtempSync(join(tmpdir(), 'replicated-store-'))
  readonly #key = randomBytes(32).toString('base64')
  readonly #servers = new Map<string, Server>()
  readonly #ports = freeRange(MAX_SERVERS)
  readonly #bundled = build({
    entryPoints: [join(import.meta.dirname, 'probed-server.mjs')],
    outfile: join(this.#folder, 'server.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
  })

  /** The names of the servers that get requests. */
  get ready(): string[] {
    return [...this.#servers].flatMap(([name, { url }]) => (url ? [name] : []))
  }

  /** Resolves when the server has joined the ring, and rejects if it exits first. */
  async start(name: string, env: NodeJS.ProcessEnv = {}): Promise<void> {
    const [{ first }] = await Promise.all([this.#ports, this.#bundled])
    const PORT = String(first + this.#servers.size)
    const SEEDS = this.ready.map((seed) => this.#servers.get(seed)!.address).join() || `127.0.0.1:${first}`
    const child = spawn(process.execPath, [join(this.#folder, 'server.mjs')], {
      env: { NAME: name, PORT, SEEDS, CLUSTER_KEY: this.#key, HTTP_PORT: '0', ...env },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    const exited = once(child, 'exit').finally(() => (server.url = undefined))
    const server: Server = { child, address: `127.0.0.1:${PORT}`, exited, url: undefined, inFlight: 0 }
    this.#servers.set(name, server)
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (text) => (this.output += `${name}: ${text}`))
    const findUrl = () => {
      const status = child.exitCode ?? child.signalCode
      if (status !== null) throw new Error(`${name} exited with ${status}: ${this.output}`)
      return new RegExp(`${name} is ready at (\\S+)\n`).exec(this.output)?.[1]
    }
    server.url = await waitFor(`${name} is ready`, findUrl, { timeoutMs: JOIN_TIMEOUT_MS, view: () => this.output })
  }

  /** Drains the server's requests and sends SIGTERM. Rejects unless it then exits with status 0. */
  async stop(name: string): Promise<void> {
    const server = this.#servers.get(name)!
    server.url = undefined
    await waitFor(`${name} is drained`, () => server.inFlight === 0)
    server.child.kill('SIGTERM')
    const [status] = await server.exited
    if (status !== 0) throw new Error(`${name} exited with ${status}: ${this.output}`)
  }

  /** Sends a request to a random server. Resolves with the body, or with `undefined` for status 404. */
  async request(method: string, key: string, body?: Uint8Array<ArrayBuffer>): Promise<Buffer | undefined> {
    const { ready } = this
    const name = ready[randomInt(ready.length)]!
    const server = this.#servers.get(name)!
    server.inFlight++
    try {
      const response = await fetch(`${server.url}/${key}`, { method, ...(body && { body }) })
      const content = Buffer.from(await response.arrayBuffer())
      if (response.status === 404) return undefined
      if (!response.ok) throw new Error(content.toString())
      return content
    } catch (error) {
      throw new Error(`${name} failed to ${method} ${key}: ${error}`)
    } finally {
      server.inFlight--
    }
  }

  /** With `crashAfterReading`, the server kills itself once a move has looked at that many of its items. */
  async report(name: string, options: { crashAfterReading?: number } = {}): Promise<Report> {
    const { child } = this.#servers.get(name)!
    child.send(options)
    const [report] = await once(child, 'message')
    return { name, ...report }
  }

  reports(): Promise<Report[]> {
    return Promise.all(this.ready.map((name) => this.report(name)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.#servers.values()) child.kill('SIGKILL')
    await Promise.all([...this.#servers.values()].map(({ exited }) => exited))
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
