/**
 * A service with one leader: the live member with the lowest name issues tickets, and the others request them from it.
 * Every member learns a number before it is issued, so that the next leader continues from there.
 */
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'

/** Delay before a failed request looks up the leader again. */
const RETRY_MS = 100

export class TicketOffice {
  /** The leaders as this member saw them, with the time of each change. */
  history = []
  #list
  #messaging
  #clock
  #last = 0

  constructor({ name, transport, system, encryption }) {
    this.#clock = system
    this.#list = new Memberlist({ name, transport, system, encryption })
    this.#list.on('member', () => this.#checkLeader())
    this.#messaging = new Messaging(this.#list)
    this.#messaging.handle('ticket', () => this.#next())
    this.#messaging.handle('last', (number) => {
      this.#last = Math.max(this.#last, number)
    })
  }

  get name() {
    return this.#list.name
  }

  get address() {
    return this.#list.address
  }

  /** The live members, including this one, sorted by name. Suspected members count, because they may be alive. */
  get #living() {
    const living = this.#list.members().filter(({ status }) => status === 'alive' || status === 'suspect')
    return living.map(({ name }) => name).sort()
  }

  get leader() {
    return this.#living[0]
  }

  async open(seeds = []) {
    await this.#list.start({ join: seeds })
    this.#checkLeader()
  }

  /** Stops without leaving, as in a crash. */
  crash() {
    this.#messaging.close()
    return this.#list.close()
  }

  /** Returns a ticket number that is issued only once. */
  async ticket() {
    while (!this.#messaging.isClosed)
      try {
        return await this.#messaging.request(this.leader, 'ticket')
      } catch {
        // The leader has died or is no longer the leader. Retry once membership has determined the next one.
        await new Promise((resolve) => this.#clock.arm(RETRY_MS, resolve))
      }
  }

  async #next() {
    if (this.leader !== this.name) throw new Error(`${this.name} is not the leader`)
    const number = ++this.#last
    await Promise.allSettled(this.#living.map((name) => this.#messaging.request(name, 'last', number)))
    return number
  }

  #checkLeader() {
    const { leader } = this
    if (leader !== undefined && this.history.at(-1)?.leader !== leader)
      this.history.push({ leader, atMs: this.#clock.now() })
  }
}
