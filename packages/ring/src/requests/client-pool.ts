/** Keeps one client for each address of a ring. */
import { type ProblemLogger, unlessAborted } from '@hearsay/runtime'
import {
  assertOptions,
  type Check,
  type Checks,
  callable,
  checkedLater,
  each,
  loggerWith,
  must,
  required,
} from '@hearsay/runtime/internal'
import { invalidOptions, RingError } from '../errors.ts'
import { operations } from '../lookup/replicas.ts'
import type { RingView } from '../lookup/ring-view.ts'
import { type RingLogger, ringLoggerOf } from '../ring-options.ts'
import { nodeSystem, type RingSystem } from '../system.ts'

/** How a pool makes, checks and closes clients. Times in milliseconds. */
export interface ClientPoolOptions<Client> {
  /** Makes the client of an address. When it throws, the next `get` tries again. */
  readonly create: (address: string) => Promise<Client> | Client
  /** Closes a client that was removed. Default: nothing. */
  readonly close?: ((client: Client) => Promise<unknown> | unknown) | undefined
  /** The current addresses, such as {@link ringAddresses}: clients of others are closed. Default: clients stay. */
  readonly addresses?: (() => Promise<Iterable<string>> | Iterable<string>) | undefined
  /** Throws when a server is unhealthy, or does not answer before the signal aborts. Default: no checks. */
  readonly checkHealth?: ((client: Client, signal: AbortSignal) => Promise<unknown> | unknown) | undefined
  /** Between two checks of addresses and health. Default 15,000. */
  readonly checkIntervalMs?: number | undefined
  /** How long a health check may take. Default 1000. */
  readonly healthTimeoutMs?: number | undefined
  /** A client is closed when its server has been unhealthy for so long. Default 0: at once. */
  readonly gracePeriodMs?: number | undefined
  /** Servers checked at the same time. Default 16. */
  readonly maxConcurrentChecks?: number | undefined
  /** Default: warnings become warnings of the process, unless `system` is given. `false`: silence. */
  readonly logger?: RingLogger | false | undefined
  /** Clocks and timers. Default: those of Node. */
  readonly system?: Pick<RingSystem, 'now' | 'arm'> | undefined
}

interface Member<Client> {
  readonly client: Promise<Client>
  /** The first of the failed health checks in a row. */
  unhealthySince: number | undefined
}

/** One client for each address, made with the first `get`. Clients of removed addresses and of unhealthy servers are closed. */
export class ClientPool<Client> {
  readonly #options: ClientPoolOptions<Client>
  readonly #system: Pick<RingSystem, 'now' | 'arm'>
  readonly #logger: Pick<ProblemLogger, 'warn'>
  readonly #members = new Map<string, Member<Client>>()
  #disarm: (() => void) | undefined
  #isClosed = false

  /** Throws {@link RingError} OPTION_INVALID with every problem in its message. */
  constructor(options: ClientPoolOptions<Client>) {
    assertOptions(options, checks, invalidOptions())
    this.#options = options
    this.#system = options.system ?? nodeSystem
    this.#logger = ringLoggerOf(options)
    this.#arm()
  }

  /** How many clients there are. */
  get size(): number {
    return this.#members.size
  }

  /** The addresses that have a client. */
  addresses(): string[] {
    return [...this.#members.keys()]
  }

  /**
   * The client of an address, or of an instance, by its address. Calls at the same time get the same one. Rejects with an error of
   * `create`, and with {@link RingError} CLOSED.
   */
  get(of: string | { readonly address: string }): Promise<Client> {
    const address = typeof of === 'string' ? of : of.address
    if (this.#isClosed) return Promise.reject(new RingError('CLOSED', 'the pool of clients was closed'))
    const known = this.#members.get(address)
    if (known !== undefined) return known.client
    const client = (async () => this.#options.create(address))()
    const member: Member<Client> = { client, unhealthySince: undefined }
    this.#members.set(address, member)
    client.catch(() => {
      if (this.#members.get(address) === member) this.#members.delete(address)
    })
    return client
  }

  /** Closes the client of an address; the next {@link get} makes a new one. */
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

  /** Closes all clients; resolves when that is done. */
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
      this.#logger.warn('the addresses for clients could not be listed; all clients stay', {
        error: String(error),
        code: 'HEARSAY_POOL_ADDRESSES_FAILED',
      })
    }
  }

  async #removeUnhealthy(): Promise<void> {
    if (this.#options.checkHealth === undefined) return
    // All take from one iterator, so each member is checked once.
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
      this.#logger.warn('a server is unhealthy; its client is closed', {
        address,
        error: String(error),
        code: 'HEARSAY_POOL_SERVER_UNHEALTHY',
      })
      this.remove(address)
    }
  }

  /** Ends in time even if the client is still being made, or the check ignores its signal. */
  async #checkHealth(client: Promise<Client>): Promise<void> {
    const { checkHealth, healthTimeoutMs = 1000 } = this.#options
    const controller = new AbortController()
    const { signal } = controller
    const disarm = this.#system.arm(healthTimeoutMs, () =>
      controller.abort(new RingError('HEALTH_TIMEOUT', `no answer within ${healthTimeoutMs} ms`)),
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
      await close?.(await client)
    } catch (error) {
      this.#logger.warn('a client could not be closed', {
        address,
        error: String(error),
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
