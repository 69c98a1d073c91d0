// Runs the processes that hold a map.

import { randomBytes } from 'node:crypto'
import { startOurs } from '../our-side.mjs'

const MEMBERS = 3

export class Cluster {
  /** The running members, oldest first. */
  members = []
  #started = []
  #key = randomBytes(32).toString('base64')
  #flags

  /** Passes three new members to `use`, and stops them afterwards. */
  static async run({ flags }, use) {
    const cluster = new Cluster()
    cluster.#flags = flags
    try {
      while (cluster.members.length < MEMBERS) await cluster.add()
      return await use(cluster)
    } finally {
      await Promise.all(cluster.#started.map((child) => child.stop()))
    }
  }

  /** Resolves when a new member has its share of the keys. */
  async add() {
    const NAME = `member-${this.#started.length}`
    const SEEDS = this.members.map(({ address }) => address).join()
    const child = startOurs('mapMember', { flags: this.#flags, env: { NAME, SEEDS, CLUSTER_KEY: this.#key } })
    this.#started.push(child)
    this.members.push({ ...child, address: await child.ask('address') })
    return this.members.at(-1)
  }

  askAll(line) {
    return Promise.all(this.members.map((member) => member.ask(line)))
  }

  /** Each member stores a share of the keys. */
  fill(count) {
    return Promise.all(this.members.map((member, at) => member.ask(`fill ${at} ${this.members.length} ${count}`)))
  }

  async memory() {
    return (await this.askAll('memory')).map((line) => JSON.parse(line))
  }
}
