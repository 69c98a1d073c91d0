// Hosts of a sharded state, and one member that only calls, each in its own process.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withSourceModule } from '@hearsay/test-kit/processes/typescript.mjs'
import { startChild } from '../processes/child.mjs'
import { bundleAt } from '../propagation/build.mjs'

const folderOf = (commit = 'current') => join(import.meta.dirname, '..', '..', '.build', 'sharding', commit)
const SHARDS = 1024
const SETTLE_TIMEOUT_MS = 60_000

/** @param {string} [commit] The commit whose packages the member gets, instead of those of the working tree. */
export const buildMember = (commit) =>
  bundleAt(commit, {
    entryPoints: { member: join(import.meta.dirname, 'processes', 'member.ts') },
    outdir: folderOf(commit),
    splitting: true,
  })

/** Calls `use` with a settled cluster, and then ends its processes. */
export async function withCluster({ hosts, ...settings }, use) {
  const cluster = new Cluster(settings)
  try {
    await cluster.start(hosts)
    return await use(cluster)
  } finally {
    await cluster.stop()
  }
}

class Cluster {
  hosts = []
  caller
  /** @type {import('./processes/member.ts').Settings} */
  #settings
  #children = []

  constructor(settings) {
    this.#settings = settings
  }

  async start(hosts) {
    this.caller = await this.spawn()
    await this.#join(this.caller, 'caller')
    for (let count = 0; count < hosts; count++) await this.add(await this.spawn())
    await this.settle()
  }

  /** Resolves with a process that has loaded its code, and has no node yet. */
  async spawn() {
    const child = startChild(process.execPath, [join(folderOf(this.#settings.commit), 'member.mjs')])
    const name = `member-${this.#children.push(child)}`
    const ask = async (...words) => JSON.parse(await child.ask(words.join(' ')))
    await ask('ready')
    return { name, ask, stop: child.stop }
  }

  async add(member) {
    await this.#join(member, 'host', this.caller.address)
    this.hosts.push(member)
  }

  /** Resolves with the duration of the host's `leave()`, in nanoseconds. */
  async remove(host) {
    this.hosts = this.hosts.filter((each) => each !== host)
    const ns = await host.ask('leave')
    await host.stop()
    return ns
  }

  /** Resolves when every host has shards, all shards are held, and none has moved since the previous check. */
  async settle() {
    let previous
    await until('the shards to settle', async () => {
      const shards = await Promise.all(this.hosts.map(async (host) => (await host.ask('status')).shards))
      const isUnchanged = String(shards) === previous
      previous = String(shards)
      return isUnchanged && !shards.includes(0) && shards.reduce((a, b) => a + b) === SHARDS
    })
  }

  /** Throws unless the counters of the first `keys` keys add up to the number of calls. */
  async assertCounted(system, keys, calls) {
    const sum = await this.caller.ask('sum', system, keys)
    if (sum !== calls) throw new Error(`${system} counted ${sum} of ${calls} calls`)
  }

  /** @returns {Promise<number>} The CPU time that the caller and the hosts have used. */
  async cpuNs() {
    const times = await Promise.all([this.caller, ...this.hosts].map((member) => member.ask('cpu')))
    return times.reduce((a, b) => a + b)
  }

  stop() {
    return Promise.all(this.#children.map((child) => child.stop()))
  }

  async #join(member, role, ...seeds) {
    member.address = await member.ask('join', member.name, role, JSON.stringify(this.#settings), ...seeds)
  }
}

/**
 * Loads and runs `withPostgres` of postgres-server.ts.
 *
 * @type {typeof import('./postgres-server.ts').withPostgres}
 */
export const withPostgres = (use) =>
  withSourceModule(join(import.meta.dirname, 'postgres-server.ts'), (module) => module.withPostgres(use))

export async function until(what, isTrue) {
  for (const startMs = performance.now(); !(await isTrue()); await sleep(100))
    if (performance.now() - startMs > SETTLE_TIMEOUT_MS) throw new Error(`timed out waiting for ${what}`)
}
