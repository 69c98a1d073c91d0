/** Runs replicas of server.mjs behind a load balancer without sticky routing. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { PATIENCE_MS, waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { build } from 'esbuild'

/** Maximum number of names in one test. Each has its own port. */
const MAX_SERVERS = 8

interface Server {
  readonly child: ChildProcess
  readonly exited: Promise<unknown[]>
  /** Set while the server gets requests. */
  url: string | undefined
  inFlight: number
}

/** A browser's cookie, which the first response with one sets. */
export interface Jar {
  cookie?: string | undefined
}

/** The error of a request whose server was killed. It may or may not have taken effect. */
export class ServerKilled extends Error {}

export class Servers {
  /** The errors that reached the application in any server. */
  readonly errors: string[] = []
  readonly #hasFiles: boolean
  readonly #folder = mkdtempSync(join(tmpdir(), 'sessions-'))
  readonly #key = randomBytes(32).toString('base64')
  readonly #servers = new Map<string, Server>()
  readonly #killed = new Set<Server>()
  readonly #ports = freeRange(MAX_SERVERS)
  readonly #bundled = build({
    entryPoints: [join(import.meta.dirname, 'server.mjs')],
    outfile: join(this.#folder, 'server.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    // Express is CommonJS.
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url)" },
  })
  #output = ''

  constructor({ hasFiles }: { hasFiles: boolean }) {
    this.#hasFiles = hasFiles
  }

  get isServing(): boolean {
    return this.#ready.length > 0
  }

  get #ready(): string[] {
    return [...this.#servers].flatMap(([name, { url }]) => (url ? [name] : []))
  }

  /** Resolves when the server has joined the map. A name that has run before gets its port and its directory again. */
  async start(name: string): Promise<void> {
    const [{ first }] = await Promise.all([this.#ports, this.#bundled])
    const names = [...new Set([...this.#servers.keys(), name])]
    const portOf = (each: string) => first + names.indexOf(each)
    const SEEDS = this.#ready.map((seed) => `127.0.0.1:${portOf(seed)}`).join() || `127.0.0.1:${first}`
    const files = this.#hasFiles && { DATA_DIR: join(this.#folder, name), MAY_FOUND: String(name === names[0]) }
    const child = spawn(process.execPath, [join(this.#folder, 'server.mjs')], {
      env: { NAME: name, PORT: String(portOf(name)), SEEDS, CLUSTER_KEY: this.#key, ...files },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    const server: Server = { child, exited: once(child, 'exit'), url: undefined, inFlight: 0 }
    this.#servers.set(name, server)
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (text) => (this.#output += `${name}: ${text}`))
    child.on('message', ({ url, error }: { url?: string; error?: string }) => {
      if (error) this.errors.push(error)
      else server.url = url
    })
    const isReady = () => {
      if (child.exitCode !== null) throw new Error(`${name} exited with ${child.exitCode}: ${this.#output}`)
      return server.url
    }
    await waitFor(`${name} is ready`, isReady, { timeoutMs: PATIENCE_MS, view: () => this.#output })
  }

  /** Drains the server's requests and sends SIGTERM. Rejects unless it then exits with status 0. */
  async stop(name: string): Promise<void> {
    const server = this.#servers.get(name)!
    server.url = undefined
    await waitFor(`${name} is drained`, () => server.inFlight === 0)
    server.child.kill('SIGTERM')
    const [status] = await server.exited
    if (status !== 0) throw new Error(`${name} exited with ${status}: ${this.#output}`)
  }

  /** Sends SIGKILL to all of them at once. */
  async kill(...names: string[]): Promise<void> {
    const servers = names.map((name) => this.#servers.get(name)!)
    for (const server of servers) {
      server.url = undefined
      this.#killed.add(server)
      server.child.kill('SIGKILL')
    }
    await Promise.all(servers.map(({ exited }) => exited))
  }

  /** Sends a request to a random server, and resolves with its JSON. */
  async request(jar: Jar, method: string, path: string): Promise<number | null> {
    const ready = this.#ready
    if (ready.length === 0) throw new ServerKilled('no server runs')
    const server = this.#servers.get(ready[randomInt(ready.length)]!)!
    server.inFlight++
    try {
      const response = await fetch(`${server.url}${path}`, { method, headers: { cookie: jar.cookie ?? '' } })
      const body = await response.text()
      if (!response.ok) throw new Error(`${method} ${path}: ${body}`)
      jar.cookie ??= response.headers.getSetCookie()[0]?.split(';')[0]
      return JSON.parse(body)
    } catch (cause) {
      throw this.#killed.has(server) ? new ServerKilled('the server was killed', { cause }) : cause
    } finally {
      server.inFlight--
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill(...this.#servers.keys())
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
