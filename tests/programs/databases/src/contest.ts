/**
 * Separate processes that compete for one lease, each behind a network that can fail, and the fenced resource that they
 * write to.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type CutNetwork, startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import { build } from 'esbuild'
import { clock, type Entry, type LogEntry, type Target } from './holder-log.ts'

/** A competing process. */
export interface Competitor {
  readonly index: number
  readonly process: ChildProcess
  readonly network: CutNetwork
}

const program = fileURLToPath(new URL(`../node_modules/.holder-${process.pid}.mjs`, import.meta.url))
process.once('exit', () => rmSync(program, { force: true }))
/** Bundles the program that the competing processes run. */
export const buildHolder = (): Promise<unknown> =>
  build({
    entryPoints: [fileURLToPath(new URL('holder.ts', import.meta.url))],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    external: ['pg', 'etcd3', 'ioredis', '@kubernetes/client-node', 'esbuild'],
    outfile: program,
    logLevel: 'warning',
  })

export class Contest {
  readonly log: LogEntry[] = []
  readonly #serverPort: number
  readonly #targetOf: (port: number) => Target
  readonly #competitors = new Map<number, Competitor>()
  #started = 0
  #greatestFence = 0

  constructor(serverPort: number, targetOf: (port: number) => Target) {
    this.#serverPort = serverPort
    this.#targetOf = targetOf
  }

  /** Starts a competing process, and resolves when it begins to acquire the lease. */
  async add(): Promise<void> {
    const index = ++this.#started
    const network = await startNetwork(this.#serverPort)
    const child = fork(program, [JSON.stringify(this.#targetOf(network.port))], { execArgv: [] })
    this.#competitors.set(index, { index, process: child, network })
    child.on('message', (entry: Entry) => {
      const isAccepted = entry.fence >= this.#greatestFence
      if (entry.kind === 'write' && isAccepted) this.#greatestFence = entry.fence
      this.log.push({ ...entry, member: index, isAccepted })
    })
    child.on('exit', () => {
      network.close()
      this.#competitors.delete(index)
    })
    await this.find(({ kind, member }) => kind === 'started' && member === index)
  }

  /** Waits for a matching log entry. */
  async find(matches: (entry: LogEntry) => boolean): Promise<LogEntry> {
    for (;;) {
      const found = this.log.find(matches)
      if (found) return found
      await sleep(5)
    }
  }

  /** Waits until a process writes while it holds the lease, and returns that process. */
  async holder(): Promise<Competitor & { readonly fence: number }> {
    const since = clock()
    const { member, fence } = await this.find(({ kind, at, isHeld }) => kind === 'write' && isHeld && at > since)
    return { ...this.#competitors.get(member)!, fence }
  }

  /** Waits for the next holder, and returns the time from `since` to its start. */
  async waitedForNext(fence: number, since: number): Promise<number> {
    return (await this.find((entry) => entry.kind === 'begin' && entry.fence > fence)).at - since
  }

  async close(): Promise<void> {
    await Promise.all(
      Array.from(this.#competitors.values(), async ({ process }) => {
        const exit = once(process, 'exit')
        process.kill('SIGKILL')
        await exit
      }),
    )
  }
}
