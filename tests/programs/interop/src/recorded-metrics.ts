/**
 * Records hours of metrics from real nodes for Prometheus rule tests. The nodes run in the simulator, with default
 * timing.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Admin, createAdmin } from '@hearsay/admin'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

const SCRAPE_SECONDS = 15
const JOB = 'cluster'

/** A PromQL expression, its evaluation time, and the labels of the expected samples, each with the value 1. */
export interface Question {
  readonly expr: string
  readonly atScrape: number
  readonly labels: readonly string[]
}

/** A cluster whose members are scraped every 15 s. */
export class RecordedCluster extends Simulation {
  /** The HTTP APIs of the nodes that are scraped. */
  readonly #running = new Map<string, Admin>()
  readonly #all: HearsayNode[] = []
  readonly #series = new Map<string, string[]>()
  readonly #metrics: RegExp
  scrapes = 0

  /** Records the metrics whose names match. */
  constructor(metrics: RegExp) {
    super(1, 1)
    this.#metrics = metrics
  }

  /** Starts a node that joins the first one. Pass `isScraped = false` for a node of another cluster. */
  async start(name: string, options: NodeOptions = {}, isScraped = true): Promise<HearsayNode> {
    const [first] = this.#all
    const process = this.hosts.add(hostAddress(this.#all.length + 1)).spawn()
    const seeds = first ? [first.address] : []
    const node = await this.finish(createNode({ name, join: seeds, ...options, ...process.options }))
    this.#all.push(node)
    if (isScraped) this.#running.set(name, createAdmin(node, { apiToken: 'unused' }))
    return node
  }

  /** Cuts the links between two groups of nodes. */
  cut(some: readonly HearsayNode[], others: readonly HearsayNode[]): void {
    for (const { address } of some) for (const other of others) this.network.cut(address, other.address, 'both')
  }

  /** Simulates a crash: the node stops without leaving, and is no longer scraped. */
  kill(node: HearsayNode): void {
    this.#running.delete(node.name)
    this.cut(
      [node],
      this.#all.filter((other) => other !== node),
    )
  }

  /** Shuts a node down gracefully. */
  async stop(node: HearsayNode): Promise<void> {
    await this.finish(node.leave())
    await this.finish(node.close())
    this.#running.delete(node.name)
  }

  async minutes(count: number): Promise<void> {
    for (let i = 0; i < (count * 60) / SCRAPE_SECONDS; i++) {
      await this.wait(SCRAPE_SECONDS * 1000)
      for (const [name, admin] of this.#running) await this.#scrape(name, admin)
      this.scrapes++
      // Marks ended series as stale, as Prometheus does when a target disappears.
      for (const values of this.#series.values())
        if (values.length < this.scrapes)
          values.push(values.at(-1) === '_' || values.at(-1) === 'stale' ? '_' : 'stale')
    }
  }

  async #scrape(instance: string, admin: Admin): Promise<void> {
    const text = await (await admin.fetch(new Request('http://localhost/metrics'))).text()
    for (const [, name = '', labels, value = ''] of text.matchAll(/^([a-z_]+)(?:\{(.*)\})? (\S+)$/gm)) {
      if (!this.#metrics.test(name)) continue
      const series = `${name}{job="${JOB}",instance="${instance}"${labels ? `,${labels}` : ''}}`
      const values = this.#series.get(series) ?? new Array<string>(this.scrapes).fill('_')
      this.#series.set(series, values)
      values.push(value)
    }
  }

  async close(): Promise<void> {
    await this.finish(Promise.all(this.#all.map((node) => node.close())))
  }

  /**
   * Runs `promtool test rules`. Returns its failure output, or an empty string if every expression has the expected
   * result.
   */
  complaints(rules: string, questions: readonly Question[]): string {
    requirePrograms({ promtool: 'prometheus' })
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-rules-'))
    const interval = `${SCRAPE_SECONDS}s`
    const test = {
      interval,
      input_series: Array.from(this.#series, ([series, values]) => ({ series, values: values.join(' ') })),
      promql_expr_test: questions.map(({ expr, atScrape, labels }) => ({
        expr,
        eval_time: `${atScrape * SCRAPE_SECONDS}s`,
        exp_samples: labels.map((each) => ({ labels: each, value: 1 })),
      })),
    }
    const file = join(folder, 'test.json')
    // JSON is YAML, too.
    writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: interval, tests: [test] }))
    const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })
    rmSync(folder, { recursive: true })
    return status === 0 ? '' : `${stdout}${stderr}`
  }
}
