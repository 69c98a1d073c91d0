/** Logs in, changes sessions and logs out, and checks each read against the acknowledged requests. */
import { randomInt } from 'node:crypto'
import { PATIENCE_MS, waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { type Jar, ServerKilled, type Servers } from './servers.ts'

const VISITORS = 4
/** Number of visits that must be completed before a step, and again after it. */
const VISITS_AROUND_STEP = 12
/** The requests beside a logout end within this time, so that their touches land before, during and after it. */
const MAX_HOLD_MS = 20

interface Session extends Jar {
  /** What a read may return: the latest acknowledged count, and that of a later request whose server was killed. */
  allowed: (number | null)[]
}

export class Visitors {
  readonly violations: string[] = []
  /** Number of requests that found their session, and ended after its logout had been acknowledged. */
  lateTouchCount = 0
  readonly #servers: Servers
  readonly #sessions: Session[] = []
  #visitCount = 0

  constructor(servers: Servers) {
    this.#servers = servers
  }

  /** Runs a step under continuous visits. Rejects if a request fails on a server that was not killed. */
  async during(step: () => Promise<unknown>): Promise<void> {
    let isDone = false
    const visits = Array.from({ length: VISITORS }, async () => {
      while (!isDone)
        await this.#visit().catch(async (error) => {
          if (!(error instanceof ServerKilled)) throw error
          await waitFor('a server runs', () => isDone || this.#servers.isServing, { timeoutMs: PATIENCE_MS })
        })
    })
    const steps = async () => {
      await this.#moreVisits()
      await step()
      await this.#moreVisits()
    }
    await Promise.race([steps(), ...visits]).finally(() => (isDone = true))
    await Promise.all(visits)
  }

  /** Reads every session that there has ever been. */
  async readAll(): Promise<void> {
    const sessions = this.#sessions.values()
    const readers = Array.from({ length: VISITORS }, async () => {
      for (const session of sessions) await this.#read(session)
    })
    await Promise.all(readers)
  }

  async #moreVisits(): Promise<void> {
    const count = this.#visitCount + VISITS_AROUND_STEP
    await waitFor('visits are completed', () => this.#visitCount >= count, { timeoutMs: PATIENCE_MS })
  }

  /** Every other visitor stays logged in. */
  async #visit(): Promise<void> {
    const session: Session = { allowed: [null] }
    await this.#write(session, 1)
    const logsOut = this.#sessions.push(session) % 2 === 0
    await this.#read(session)
    await this.#write(session, 2)
    await this.#read(session)
    if (logsOut) {
      const touch = async () => {
        const count = await this.#servers.request(session, 'GET', `/count?holdMs=${randomInt(MAX_HOLD_MS)}`)
        if (count !== null && !session.allowed.includes(count)) this.lateTouchCount++
      }
      const results = await Promise.allSettled([touch(), touch(), this.#write(session, null)])
      for (const result of results) if (result.status === 'rejected') throw result.reason
      await this.#read(session)
    }
    this.#visitCount++
  }

  async #write(session: Session, count: number | null): Promise<void> {
    session.allowed.push(count)
    if (count === null) await this.#servers.request(session, 'DELETE', '/count')
    else await this.#servers.request(session, 'PUT', `/count/${count}`)
    session.allowed = [count]
  }

  async #read(session: Session): Promise<void> {
    const count = await this.#servers.request(session, 'GET', '/count')
    if (!session.allowed.includes(count))
      this.violations.push(`a session has ${count} instead of one of ${JSON.stringify(session.allowed)}`)
  }
}
