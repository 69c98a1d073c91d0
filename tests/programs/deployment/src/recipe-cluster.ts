/** Runs `recipe-app.mjs` as a cluster of processes with default options, and restarts, kills and pauses them. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { build, type Plugin } from 'esbuild'
import { expect, vi } from 'vitest'
import { recipes } from './recipe-page.ts'

export const LIMIT = 10
/** The current window ends in the year 2096, so it does not roll over during a test. */
export const WINDOW_MS = 4e12

export const soon = <T>(check: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 60_000, interval: 100 })

export interface Status {
  readonly alive: string[]
  readonly suspect: string[]
  readonly rings: string[][]
  /** Failed calls to other members. */
  readonly failures: number
  readonly subscriptions: number
  readonly reads: number
  readonly streams: number
}

export interface Replica {
  readonly name: string
  readonly address: string
  readonly url: string
  readonly child: ChildProcess
}

/** Uses a new connection, because a resumed process closes the idle ones at once. */
export async function call(
  replica: Replica,
  path: string,
  init: RequestInit = {},
): Promise<{ status: number; text: string; headers: Headers }> {
  const response = await fetch(replica.url + path, { ...init, headers: { connection: 'close' } })
  return { status: response.status, text: await response.text(), headers: response.headers }
}

export const statusOf = async (replica: Replica): Promise<Status> => JSON.parse((await call(replica, '/status')).text)

const fromPage: Plugin = {
  name: 'recipes',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\.\/\w+\.ts$/ }, ({ importer, path }) =>
      importer.endsWith('recipe-app.mjs') ? { path: path.slice(2), namespace: 'recipe' } : undefined,
    )
    onLoad({ filter: /./, namespace: 'recipe' }, ({ path }) => ({
      contents: recipes.get(path) ?? '',
      resolveDir: import.meta.dirname,
      loader: 'ts',
    }))
  },
}

export class RecipeCluster {
  /** The running replicas, oldest first. */
  replicas: Replica[] = []
  readonly #children: ChildProcess[] = []
  readonly #directory = mkdtempSync(join(tmpdir(), 'hearsay-recipes-'))
  readonly #program = join(this.#directory, 'app.mjs')
  #database = ''

  /** @param database The URL from which the cache loads. */
  async open(database = ''): Promise<void> {
    this.#database = database
    await build({
      entryPoints: [join(import.meta.dirname, 'recipe-app.mjs')],
      outfile: this.#program,
      plugins: [fromPage],
      bundle: true,
      platform: 'node',
      format: 'esm',
      conditions: ['@hearsay/source'],
      banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
    })
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL')
    rmSync(this.#directory, { recursive: true, force: true })
  }

  /** Starts replicas until there are three, and waits until they agree on the members. */
  async three(): Promise<[Replica, Replica, Replica]> {
    while (this.replicas.length < 3) await this.start()
    await this.settled()
    return [...this.replicas] as [Replica, Replica, Replica]
  }

  async start(name = `replica-${this.#children.length}`, { usesTwice = false } = {}): Promise<Replica> {
    const seeds = this.replicas.map(({ address }) => address)
    const options = { name, join: seeds, database: this.#database, limit: LIMIT, windowMs: WINDOW_MS, usesTwice }
    const child = spawn(process.execPath, [this.#program, JSON.stringify(options)], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#children.push(child)
    for await (const line of createInterface(child.stdout)) {
      const replica: Replica = { name, child, ...JSON.parse(line) }
      this.replicas.push(replica)
      return replica
    }
    throw new Error(`${name} exited during startup`)
  }

  async stop(replica: Replica, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    this.replicas = this.replicas.filter((other) => other !== replica)
    const exited = once(replica.child, 'exit')
    replica.child.kill(signal)
    expect(await exited).toEqual(signal === 'SIGTERM' ? [0, null] : [null, 'SIGKILL'])
  }

  /**
   * Replaces every process. The first keeps its name, as in a StatefulSet; the others get new ones, as in a Deployment.
   */
  async rollingRestart(afterEach: (fresh: Replica, old: Replica) => Promise<void>): Promise<void> {
    for (const [index, old] of [...this.replicas].entries()) {
      await this.stop(old, 'SIGTERM')
      await afterEach(await this.start(index === 0 ? old.name : undefined), old)
    }
  }

  /** Stops the process, and resumes it after `meanwhile`, in which {@link settled} waits until it is declared dead. */
  async pause(replica: Replica, meanwhile: () => Promise<void>): Promise<void> {
    this.replicas = this.replicas.filter((other) => other !== replica)
    replica.child.kill('SIGSTOP')
    try {
      await meanwhile()
    } finally {
      replica.child.kill('SIGCONT')
      this.replicas.push(replica)
    }
  }

  /** Waits until the running replicas consider each other alive and all other members gone, in the rings too. */
  async settled(): Promise<void> {
    const names = this.replicas.map(({ name }) => name).sort()
    await soon(async () => {
      for (const replica of this.replicas)
        expect(await statusOf(replica)).toMatchObject({ alive: names, suspect: [], rings: [names, names] })
    })
  }

  /** A key of the cache that starts with `prefix` and that `owner` owns. */
  async keyOf(owner: Replica, prefix: string): Promise<string> {
    for (let index = 0; index < 1000; index++)
      if ((await call(owner, `/owner/${prefix}-${index}`)).text === owner.name) return `${prefix}-${index}`
    throw new Error(`${owner.name} owns no keys`)
  }
}
