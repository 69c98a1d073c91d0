/** Runs the processes of examples/ingesters, and records the writes that they acknowledge. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { PATIENCE_MS, waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { build } from 'esbuild'

const sources = join(import.meta.dirname, '../../../../examples/ingesters/src')
/** Below the ephemeral range, so that no outgoing connection takes it while a process restarts. */
const GOSSIP_PORT = 17946

export interface Sample {
  readonly series: string
  readonly time: number
  readonly value: number
}

/** The example's processes. The name `ingester-a-1` selects the program `ingester` and the zone `a`. */
export class Deployment {
  readonly folder = mkdtempSync(join(tmpdir(), 'ingesters-'))
  readonly #network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
  readonly #hosts: string[] = []
  readonly #processes = new Map<string, ChildProcess>()
  readonly #urls = new Map<string, string>()
  readonly #env: NodeJS.ProcessEnv
  readonly #bundled: Promise<unknown>

  constructor(seeds: readonly string[], env: NodeJS.ProcessEnv = {}) {
    this.#env = { SEEDS: seeds.map((name) => this.addressOf(name)).join(), HTTP_PORT: '0', ...env }
    this.#bundled = build({
      entryPoints: [join(sources, 'ingester.js'), join(sources, 'distributor.js')],
      outdir: this.folder,
      outExtension: { '.js': '.mjs' },
      bundle: true,
      platform: 'node',
      format: 'esm',
      conditions: ['@hearsay/source'],
    })
  }

  addressOf(name: string): string {
    if (!this.#hosts.includes(name)) this.#hosts.push(name)
    return `${this.#network}.${this.#hosts.indexOf(name) + 1}:${GOSSIP_PORT}`
  }

  /** Resolves when all of the processes are ready. */
  async start(names: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
    await this.#bundled
    await Promise.all(names.map((name) => this.#start(name, env)))
  }

  /** Resolves with the exit codes. */
  stop(names: readonly string[], signal: NodeJS.Signals): Promise<(number | null)[]> {
    return Promise.all(
      names.map(async (name) => {
        const child = this.#processes.get(name)!
        if (child.kill(signal)) await once(child, 'exit')
        return child.exitCode
      }),
    )
  }

  async request(distributor: string, method: string, path: string, body?: unknown) {
    const response = await fetch(`${this.#urls.get(distributor)}${path}`, { method, body: JSON.stringify(body) })
    return { status: response.status, body: (await response.json()) as unknown }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop([...this.#processes.keys()], 'SIGKILL')
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #start(name: string, env: NodeJS.ProcessEnv): Promise<void> {
    const [program, zone] = name.split('-')
    const [HOST, PORT] = this.addressOf(name).split(':')
    const child = spawn(process.execPath, [`${program}.mjs`], {
      cwd: this.folder,
      env: { NAME: name, HOST, PORT, ...(program === 'ingester' && { ZONE: zone }), ...this.#env, ...env },
    })
    this.#processes.set(name, child)
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        output += chunk
      })
    const ready = () => {
      if (child.exitCode !== null) throw new Error(`${name} exited with code ${child.exitCode}: ${output}`)
      return /is ready at (\S+)\n/.exec(output)?.[1]
    }
    this.#urls.set(name, await waitFor(`${name} is ready`, ready, { timeoutMs: PATIENCE_MS, view: () => output }))
  }
}

const SERIES = Array.from({ length: 12 }, (_, index) => `series-${index}`)

/** Writes continuously through random distributors, and records each sample that was answered with 200. */
export class Ledger {
  readonly acknowledged: (Sample & { readonly tenant: string })[] = []
  rejected = 0
  readonly #deployment: Deployment
  readonly #distributors: readonly string[]
  readonly #tenants: readonly string[]
  readonly #writing: Promise<void>
  #isStopped = false

  constructor(deployment: Deployment, distributors: readonly string[], tenants: readonly string[]) {
    this.#deployment = deployment
    this.#distributors = distributors
    this.#tenants = tenants
    this.#writing = this.#write()
  }

  /** Resolves when further writes have been acknowledged. */
  async progress(): Promise<void> {
    const count = this.acknowledged.length + 20
    await waitFor('writes are acknowledged', () => this.acknowledged.length >= count)
  }

  /**
   * Reads every series through a distributor. Returns the samples that were acknowledged before a successful read but
   * are not in its result, and the number of reads that failed.
   */
  async audit(distributor: string): Promise<{ missing: Sample[]; failedReads: number }> {
    const expected = [...this.acknowledged]
    const missing: Sample[] = []
    let failedReads = 0
    const read = async (tenant: string, series: string): Promise<void> => {
      const path = `/samples?tenant=${tenant}&series=${series}`
      const { status, body } = await this.#deployment.request(distributor, 'GET', path)
      if (status !== 200) return void failedReads++
      const values = new Map((body as Sample[]).map(({ time, value }) => [time, value]))
      const written = expected.filter((sample) => sample.tenant === tenant && sample.series === series)
      missing.push(...written.filter(({ time, value }) => values.get(time) !== value))
    }
    await Promise.all(this.#tenants.flatMap((tenant) => SERIES.map((series) => read(tenant, series))))
    return { missing, failedReads }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await this.#writing
  }

  async #write(): Promise<void> {
    const pick = (list: readonly string[]): string => list[randomInt(list.length)]!
    for (let time = 0; !this.#isStopped; time += 2) {
      const tenant = pick(this.#tenants)
      const samples = [time, time + 1].map((time) => ({ series: pick(SERIES), time, value: Math.random() }))
      const response = await this.#deployment
        .request(pick(this.#distributors), 'POST', `/samples?tenant=${tenant}`, samples)
        .catch(() => undefined) // The distributor is restarting.
      if (response?.status === 200) this.acknowledged.push(...samples.map((sample) => ({ tenant, ...sample })))
      else this.rejected++
      await sleep(20)
    }
  }
}
