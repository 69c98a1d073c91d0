/** Keeps one client for each address of a ring. */

import type { ProblemLogger } from '@hearsay/runtime'
import type { Timers } from '@hearsay/runtime/internal'
import {
  assertOptions,
  type Check,
  type Checks,
  callable,
  checkedLater,
  detached,
  droppable,
  each,
  loggerWith,
  must,
  required,
  stringOf,
  unlessAborted,
} from '@hearsay/runtime/internal'
import { invalidOptions, RingError } from '../errors.ts'
import { operations } from '../lookup/operations.ts'
import type { RingView } from '../lookup/ring-view.ts'
import { type RingLogger, ringLoggerOf } from '../options/ring-options.ts'
import { nodeSystem, type RingSystem } from '../system.ts'

/** Options of a {@link ClientPool}. Times are in milliseconds. */
export interface ClientPoolOptions<Client> {
  /** Creates the client for an address. If it throws, the next `get` retries. */
  readonly create: (address: string) => Promise<Client> | Client
  /** Closes a client that was removed from the pool. Default: does nothing. */
  readonly close?: ((client: Client) => Promise<unknown> | unknown) | undefined
  /**
   * Returns the current addresses, for example from {@link ringAddresses}. Clients for other addresses are closed.
   * Default: clients are kept.
   */
  readonly addresses?: (() => Promise<Iterable<string>> | Iterable<string>) | undefined
  /**
   * Checks a server. Must throw if it is unhealthy or does not respond before the signal aborts. Default: no health
   * checks.
   */
  readonly checkHealth?: ((client: Client, signal: AbortSignal) => Promise<unknown> | unknown) | undefined
  /** Interval between address and health checks. Default 15,000. */
  readonly checkIntervalMs?: number | undefined
  /** Timeout for a health check. Default 1000. */
  readonly healthTimeoutMs?: number | undefined
  /** How long a server must be unhealthy before its client is closed. Default 0. */
  readonly gracePeriodMs?: number | undefined
  /** Maximum number of concurrent health checks. Default 16. */
  readonly maxConcurrentChecks?: number | undefined
  /** Receives warnings; `false` disables them. Default: process warnings, unless `system` is given. */
  readonly logger?: RingLogger | false | undefined
  /** Clocks and timers. Default: those of Node.js. */
  readonly system?: Pick<RingSystem, 'now' | 'arm'> | undefined
}

interface Member<Client> {
  readonly client: Promise<Client>
  /** Monotonic time of the first of the current consecutive failed health checks. */
  unhealthySince: number | undefined
}

/**
 * A pool with one client per address, created on first use. It closes the clients of removed addresses and unhealthy
 * servers.
 */
export class ClientPool<Client> {
  readonly #options: ClientPoolOptions<Client>
  readonly #system: Timers
  readonly #logger: Pick<ProblemLogger, 'warn'>
  // Invariant: each created client is either in `#members` or closed exactly once. After `close`, `#members` is empty
  // and no check is scheduled.
  readonly #members = new Map<string, Member<Client>>()
  #disarm: (() => void) | undefined
  #isClosed = false

  /** Throws {@link RingError} OPTION_INVALID, listing every invalid option. */
  constructor(options: ClientPoolOptions<Client>) {
    assertOptions(options, checks, invalidOptions())
    this.#options = options
    this.#system = options.system ?? nodeSystem
    this.#logger = ringLoggerOf(options)
    this.#arm()
  }

  /** Number of clients in the pool. */
  get size(): number {
    return this.#members.size
  }

  /** The addresses that have a client. */
  addresses(): string[] {
    return [...this.#members.keys()]
  }

  /**
   * Returns the client for an address or instance. Concurrent calls share one client. Rejects with the error from
   * `create`, or with {@link RingError} CLOSED.
   */
  get(of: string | { readonly address: string }): Promise<Client> {
    const address = typeof of === 'string' ? of : of.address
    if (this.#isClosed) return droppable(Promise.reject(new RingError('CLOSED', 'the client pool was closed')))
    const known = this.#members.get(address)
    if (known !== undefined) return known.client
    const client = detached(async () => this.#options.create(address))
    const member: Member<Client> = { client, unhealthySince: undefined }
    this.#members.set(address, member)
    client.catch(() => {
      if (this.#members.get(address) === member) this.#members.delete(address)
    })
    return client
  }

  /** Closes the client for an address. The next {@link get} creates a new one. */
  remove(address: string): void {
    const member = this.#members.get(address)
    this.#members.delete(address)
    if (member !== undefined) void this.#closeClient(address, member)
  }

  /** Closes a client, if it is still in the pool. */
  async removeClient(client: Client): Promise<void> {
    for (const [address, member] of [...this.#members])
      if ((await member.client.catch(() => undefined)) === client && this.#members.get(address) === member)
        this.remove(address)
  }

  /** Closes all clients, and resolves when they are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#disarm?.()
    const members = [...this.#members]
    this.#members.clear()
    await Promise.all(members.map(([address, member]) => this.#closeClient(address, member)))
  }

  /** The same as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #arm(): void {
    this.#disarm = this.#system.arm(this.#options.checkIntervalMs ?? 15_000, async () => {
      await this.#removeStale()
      await this.#removeUnhealthy()
      if (!this.#isClosed) this.#arm()
    })
  }

  async #removeStale(): Promise<void> {
    const { addresses } = this.#options
    if (addresses === undefined) return
    try {
      const listed = new Set(await addresses())
      for (const address of this.addresses()) if (!listed.has(address)) this.remove(address)
    } catch (error) {
      this.#logger.warn('failed to list the addresses for the client pool; keeping all clients', {
        error: stringOf(error),
        code: 'HEARSAY_POOL_ADDRESSES_FAILED',
      })
    }
  }

  async #removeUnhealthy(): Promise<void> {
    if (this.#options.checkHealth === undefined) return
    // The workers share one iterator, so each client is checked once.
    const members = this.#members.entries()
    const checkNext = async (): Promise<void> => {
      for (const [address, member] of members) await this.#check(address, member)
    }
    await Promise.all(Array.from({ length: this.#options.maxConcurrentChecks ?? 16 }, checkNext))
  }

  async #check(address: string, member: Member<Client>): Promise<void> {
    const { gracePeriodMs = 0 } = this.#options
    try {
      await this.#checkHealth(member.client)
      member.unhealthySince = undefined
    } catch (error) {
      const now = this.#system.now()
      member.unhealthySince ??= now
      if (now - member.unhealthySince < gracePeriodMs || this.#members.get(address) !== member) return
      this.#logger.warn('closing the client of an unhealthy server', {
        address,
        error: stringOf(error),
        code: 'HEARSAY_POOL_SERVER_UNHEALTHY',
      })
      this.remove(address)
    }
  }

  /**
   * Runs a health check. The timeout applies even if the client is still being created or the check ignores its signal.
   */
  async #checkHealth(client: Promise<Client>): Promise<void> {
    const { checkHealth, healthTimeoutMs = 1000 } = this.#options
    const controller = new AbortController()
    const { signal } = controller
    const disarm = this.#system.arm(healthTimeoutMs, () =>
      controller.abort(new RingError('HEALTH_TIMEOUT', `the health check timed out after ${healthTimeoutMs} ms`)),
    )
    try {
      const check = client.then((made) => checkHealth?.(made, signal))
      await unlessAborted(check, signal)
    } finally {
      disarm()
    }
  }

  async #closeClient(address: string, { client }: Member<Client>): Promise<void> {
    const { close } = this.#options
    try {
      await detached(async () => close?.(await client))
    } catch (error) {
      this.#logger.warn('failed to close a client', {
        address,
        error: stringOf(error),
        code: 'HEARSAY_POOL_CLOSE_FAILED',
      })
    }
  }
}

/** The addresses of all instances with a recent heartbeat, in any state, for {@link ClientPoolOptions.addresses}. */
export const ringAddresses = (...rings: readonly RingView[]): Set<string> =>
  new Set(
    rings.flatMap(({ instances }) =>
      instances.filter((instance) => instance.serves(operations.reporting)).map(({ address }) => address),
    ),
  )

/** Unlike `number`, this accepts `Infinity`. */
const atLeast = (least: number): Check =>
  must(`${least} or more`, (value) => typeof value === 'number' && value >= least)

const checks: Checks<ClientPoolOptions<unknown>> = {
  create: required(callable),
  ...each(['close', 'addresses', 'checkHealth'], callable),
  ...each(['checkIntervalMs', 'healthTimeoutMs', 'maxConcurrentChecks'], atLeast(1)),
  gracePeriodMs: atLeast(0),
  logger: loggerWith('warn'),
  system: checkedLater,
}
