/**
 * Processes connected by streams on virtual time. As with TCP, written data may still arrive after the connection was
 * abandoned.
 */
import type { MemberConnection } from '@hearsay/membership/src/io/connections.ts'
import type { MessagingHost } from '@hearsay/messaging/src/sessions/host.ts'
import type { MessagingSystem } from '@hearsay/messaging/src/system.ts'
import type { World } from '@hearsay/simulator'
import type { StreamHandler, TransportStream } from '@hearsay/transport'

export const DIAL_MS = 10_000

type Acceptor = Parameters<MessagingHost['acceptMembers']>[0]

/** A simulated process. */
export class Process {
  readonly member: string
  readonly life: number
  readonly system: MessagingSystem
  /** Accepts incoming connections. It is `undefined` for a member that speaks only memberlist's protocol. */
  acceptor: Acceptor | undefined
  isUp = true
  /** The members that this process considers alive. */
  readonly view = new Set<string>()
  readonly ends = new Set<End>()
  #isStalled = false
  #held: (() => void)[] = []
  readonly #world: World

  constructor(world: World, member: string, life: number) {
    this.member = member
    this.life = life
    this.#world = world
    this.system = {
      now: () => world.now,
      arm: (delayMs, callback) => {
        let isCancelled = false
        const cancel = world.schedule(delayMs, () => this.run(() => isCancelled || callback()))
        return () => {
          isCancelled = true
          cancel()
        }
      },
      afterIo: (callback) => world.afterIo(() => this.run(callback)),
    }
  }

  /** Runs a task in the process. The task is deferred while the process is paused, and dropped once it has exited. */
  run(task: () => unknown): void {
    if (!this.isUp) return
    if (this.#isStalled) this.#held.push(() => task())
    else task()
  }

  stall(forMs: number): void {
    this.#isStalled = true
    this.#world.schedule(forMs, () => {
      this.#isStalled = false
      for (const task of this.#held.splice(0)) this.#world.schedule(0, () => this.run(task))
    })
  }
}

export interface NetworkOptions {
  readonly latencyMs: number
  readonly pieceBytes: number
}

export class Network {
  readonly world: World
  readonly options: NetworkOptions
  readonly random: () => number
  readonly processes = new Map<string, Process>()
  /** Peak number of bytes in flight in one direction of one stream. */
  mostUnread = 0
  readonly #blocked = new Map<string, number>()
  readonly #cut = new Map<string, number>()

  constructor(world: World, options: NetworkOptions) {
    this.world = world
    this.options = options
    this.random = world.random('messaging network')
  }

  /** Stops `to` from reading data sent by `from`, for `forMs`. */
  block(from: string, to: string, forMs: number): void {
    const key = `${from}>${to}`
    this.#blocked.set(key, Math.max(this.#blocked.get(key) ?? 0, this.world.now + forMs))
  }

  cut(a: string, b: string, forMs: number): void {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      this.block(from, to, forMs)
      this.#cut.set(`${from}>${to}`, this.#blocked.get(`${from}>${to}`)!)
    }
  }

  blockedUntil(from: string, to: string): number {
    return this.#blocked.get(`${from}>${to}`) ?? 0
  }

  /** Kills a process and closes its connections, as the OS would. With `silent`, the host vanishes too. */
  kill(process: Process, silent: boolean): void {
    process.isUp = false
    for (const end of process.ends) if (!silent) end.destroy()
  }

  breakAll(a: string, b: string): void {
    for (const end of this.processes.get(a)?.ends ?? []) if (end.remote === b) end.reset()
  }

  dropAll(a: string, b: string): void {
    for (const end of this.processes.get(a)?.ends ?? []) if (end.remote === b) end.drop()
  }

  latencyMs(): number {
    return this.options.latencyMs * (0.5 + this.random())
  }

  host(process: Process, encryption: MessagingHost['encryption']): MessagingHost {
    return {
      name: process.member,
      label: 'messaging',
      encryption,
      acceptMembers: (acceptor) => {
        process.acceptor = acceptor
      },
      dialMember: (member, hello) =>
        new Promise((resolve, reject) => {
          const fail = (code: string): void => process.run(() => reject(Object.assign(new Error(code), { code })))
          if (!process.view.has(member)) return fail('UNKNOWN_MEMBER')
          this.#dial(process, member, hello, resolve, fail)
        }),
    }
  }

  #dial(
    process: Process,
    member: string,
    hello: Uint8Array,
    resolve: (connection: MemberConnection | undefined) => void,
    fail: (code: string) => void,
  ): void {
    const { world } = this
    let near: End | undefined
    let isOver = false
    const disarm = world.schedule(DIAL_MS, () => {
      isOver = true
      near?.destroy()
      fail('DIAL_TIMEOUT')
    })
    const finish = (settle: () => void): void => {
      disarm()
      isOver = true
      settle()
    }
    this.#carry(process.member, member, () => {
      const target = this.processes.get(member)
      if (!target?.isUp) return this.#carry(member, process.member, () => isOver || finish(() => fail('DIAL_REFUSED')))
      target.run(() => {
        const ownHello = target.acceptor?.answer(process.member, hello)
        if (!ownHello)
          return this.#carry(
            member,
            process.member,
            () => isOver || finish(() => process.run(() => resolve(undefined))),
          )
        const ends = [new End(this, process, member), new End(this, target, process.member)] as const
        ends[0].other = ends[1]
        ends[1].other = ends[0]
        near = ends[0]
        if (isOver || !process.isUp) near.destroy()
        target.acceptor!.opened({ member: process.member, address: process.member, hello, ownHello, stream: ends[1] })
        this.#carry(member, process.member, () => {
          if (isOver) return
          const connection = { member, address: member, hello: ownHello, ownHello: hello, stream: ends[0] }
          finish(() => process.run(() => resolve(connection)))
        })
      })
    })
  }

  /** Delivers one handshake message, unless the link is cut. */
  #carry(from: string, to: string, run: () => void): void {
    if ((this.#cut.get(`${from}>${to}`) ?? 0) <= this.world.now) this.world.schedule(this.latencyMs(), run)
  }
}

type Item = Uint8Array | 'end' | 'reset'

/** One end of a stream. */
class End implements TransportStream {
  readonly remote: string
  other!: End
  readonly #network: Network
  readonly #process: Process
  #handler: StreamHandler | undefined
  #isClosed = false
  #hasEnded = false
  #sawEnd = false
  #isDropped = false
  /** Data in flight to this end. */
  #coming: { readonly item: Item; readonly atMs: number }[] = []
  #unread = 0

  constructor(network: Network, process: Process, remote: string) {
    this.#network = network
    this.#process = process
    this.remote = remote
    process.ends.add(this)
  }

  /** Whether this end is still open, although its peer has crashed. */
  get isHalfOpen(): boolean {
    return !this.#isClosed && !this.other.#process.isUp
  }

  /** Whether this end is still open, although the network drops its traffic. */
  get isDropped(): boolean {
    return !this.#isClosed && this.#isDropped
  }

  receive(handler: StreamHandler): void {
    this.#handler = handler
    if (this.#isClosed) this.#soon(() => handler.onClose(new Error('closed')))
    else this.#soon(() => this.#pump())
  }

  write(bytes: Uint8Array): void {
    if (!this.#isClosed && !this.#hasEnded) this.other.#arrive(new Uint8Array(bytes))
  }

  end(): void {
    if (this.#isClosed || this.#hasEnded) return
    this.#hasEnded = true
    this.other.#arrive('end')
    if (this.#sawEnd) this.#close()
  }

  /** Closes this end. Data already written, or a prefix of it, may still arrive. */
  destroy(): void {
    if (this.#isClosed) return
    this.other.#lose()
    this.other.#arrive('reset')
    this.#close(new Error('destroyed'))
  }

  /** Resets the connection at both ends. */
  reset(): void {
    for (const end of [this, this.other]) {
      end.#lose()
      end.#arrive('reset')
    }
  }

  /** Silently drops all further traffic in both directions, including resets. */
  drop(): void {
    for (const end of [this, this.other]) {
      end.#isDropped = true
      end.#coming = []
    }
  }

  /** Randomly discards the tail of the data in flight. */
  #lose(): void {
    if (this.#network.random() < 0.5) return
    this.#coming.length = Math.floor(this.#coming.length * this.#network.random())
    this.#unread = this.#coming.reduce((sum, { item }) => sum + (typeof item === 'string' ? 0 : item.length), 0)
  }

  #arrive(item: Item): void {
    if (this.#isClosed || this.#isDropped) return
    const { world } = this.#network
    const atMs = Math.max(this.#coming.at(-1)?.atMs ?? 0, world.now + this.#network.latencyMs())
    this.#coming.push({ item, atMs })
    if (typeof item !== 'string') this.#unread += item.length
    this.#network.mostUnread = Math.max(this.#network.mostUnread, this.#unread)
    world.schedule(atMs - world.now, () => this.#pump())
  }

  #pump(): void {
    const { world, options } = this.#network
    // Retransmissions back off as in TCP, so a newer connection may deliver sooner.
    const waitMs = this.#network.blockedUntil(this.remote, this.#process.member) - world.now
    if (waitMs > 0) return void world.schedule(waitMs * (1 + this.#network.random()), () => this.#pump())
    while (this.#handler && !this.#isClosed && (this.#coming[0]?.atMs ?? Number.POSITIVE_INFINITY) <= world.now) {
      const { item } = this.#coming.shift()!
      if (typeof item !== 'string') {
        this.#unread -= item.length
        for (let at = 0; at < item.length; at += options.pieceBytes)
          this.#process.run(() => this.#isClosed || this.#handler!.onData(item.slice(at, at + options.pieceBytes)))
      } else if (item === 'reset') this.#process.run(() => this.#close(new Error('reset')))
      else
        this.#process.run(() => {
          if (this.#isClosed) return
          this.#sawEnd = true
          this.#handler!.onEnd()
          if (this.#hasEnded) this.#close()
        })
    }
  }

  #close(error?: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#process.ends.delete(this)
    this.#coming = []
    this.#soon(() => this.#handler?.onClose(error))
  }

  /** Defers a callback, so that handlers are never called synchronously from a stream method. */
  #soon(run: () => void): void {
    this.#network.world.schedule(0, () => this.#process.run(run))
  }
}
