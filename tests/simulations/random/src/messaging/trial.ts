/** Runs one messaging case with production code on virtual time, and checks all invariants. */

import { MessagingCore } from '@hearsay/messaging/src/calls/core.ts'
import type { RetainedCall } from '@hearsay/messaging/src/sessions/call.ts'
import type { MessagingHost } from '@hearsay/messaging/src/sessions/host.ts'
import type { Body } from '@hearsay/messaging/src/wire/bodies.ts'
import { type Violation, World } from '@hearsay/simulator'
import { Keyring } from '@hearsay/wire'
import type { MessagingCase, RequestName, Step } from './case.ts'
import { Journal, RECONNECT_MS, type Sent } from './journal.ts'
import { Network, Process } from './network.ts'
import { Packets } from './packets.ts'

export interface MessagingResult {
  readonly events: number
  readonly counts: Readonly<Record<string, number>>
  readonly evaluations: Readonly<Record<string, number>>
  readonly violations: readonly Violation[]
}

/** Time that other members take to detect a join or a departure. */
const NOTICE_MS = 1000
const LATE_MS = 20_000
/** Final wait, long enough for pending calls to settle and for idle connections to close. */
const QUIET_MS = 240_000
/** Limit on unacknowledged bytes, including an allowance for headers and acknowledgements. */
const MOST_UNREAD_BYTES = 512 * 1024 + 64 * 1024
const HEADER_BYTES = 40
const WORK_MS = 300
/** A timeout within which every request is answered, provided that the latency is at most `SHORT_LATENCY_MS`. */
const ENOUGH_MS = 30_000
const SHORT_LATENCY_MS = 100
/** One seed in this many also carries packets of membership, as with the TCP transport. */
const PACKET_SEEDS = 4

/** Runs a case. The result is deterministic. */
export async function messagingTrial(each: MessagingCase): Promise<MessagingResult> {
  const cluster = new Members(each)
  const { world, journal } = cluster
  for (const step of each.steps) world.schedule(step.atMs, () => cluster.take(step))
  const lastMs = Math.max(0, ...each.steps.map((step) => step.atMs + ('forMs' in step ? step.forMs : 0)))
  await world.advance(lastMs + QUIET_MS)
  journal.end()
  await cluster.endPackets()
  cluster.judgeQuiet()
  return {
    events: world.eventCount,
    counts: journal.counts,
    evaluations: journal.evaluations,
    violations: journal.violations,
  }
}

/** The kinds of send whose order is preserved. */
const ways = ['message', 'notification', 'store'] as const
type Way = (typeof ways)[number]

interface Member {
  readonly process: Process
  readonly messaging: MessagingCore | undefined
  /** Buffer from which every body is sent, and which is then overwritten. */
  readonly scratch: Buffer
  readonly running: Set<number>
  /** Time until which the application consumes no messages. */
  busyUntilMs: number
}

class Members {
  readonly world: World
  readonly journal: Journal
  readonly #case: MessagingCase
  readonly #network: Network
  readonly #packets: Packets | undefined
  readonly #members = new Map<string, Member>()
  readonly #random: () => number
  /** Time of the first connection, by sending and receiving process. */
  readonly #connectedAtMs = new Map<string, number>()
  /** The processes that each process has seen as members. */
  readonly #known = new Map<Process, Set<Process>>()

  constructor(each: MessagingCase) {
    this.#case = each
    this.world = new World({ seed: each.seed })
    this.#random = this.world.random('messaging members')
    this.journal = new Journal(this.world, each.latencyMs)
    this.#network = new Network(this.world, each)
    this.#packets = each.seed % PACKET_SEEDS === 0 ? new Packets(this.journal) : undefined
    const names = Array.from({ length: each.nodes }, (_, index) => nameOf(index))
    for (const name of names) {
      this.#start(name, 0)
      for (const other of names) if (other !== name) this.#process(name).view.add(other)
    }
    const processes = names.map((name) => this.#process(name))
    for (const process of processes) this.#known.set(process, new Set(processes))
  }

  take(step: Step): void {
    const [from, to] = 'from' in step ? [nameOf(step.from), nameOf(step.to)] : [nameOf(step.node), '']
    const { journal } = this
    if (!this.#members.has(from) || from === to) return
    journal.count(step.kind)
    switch (step.kind) {
      case 'send':
        this.#packets?.send(this.#process(from), to, 'ping')
        for (let index = 0; index < step.count; index++)
          this.#send(from, to, step.sizeBytes, step.mixed ? ways[index % ways.length]! : 'message', step.replies)
        this.#packets?.send(this.#process(from), to, 'gossip')
        return
      case 'request':
        for (let index = 0; index < step.count; index++) this.#ask(from, to, step)
        this.#packets?.send(this.#process(from), to, 'ping')
        return
      case 'broadcast':
        for (let index = 0; index < step.count; index++) this.#broadcast(from, step.sizeBytes)
        return
      case 'busy':
        return this.#keepBusy(from, step.forMs)
      case 'drop':
        journal.trouble([from, to], RECONNECT_MS, !this.#resumes(), this.#resumes())
        return this.#network.dropAll(from, to)
      case 'crash':
        return this.#crash(from, step.downMs, step.silent)
      case 'cut':
        journal.trouble([from, to], step.forMs, true)
        return this.#network.cut(from, to, step.forMs)
      case 'break':
        journal.trouble([from, to], 1000, !this.#resumes(), this.#resumes())
        return this.#network.breakAll(from, to)
      case 'slow':
        journal.trouble([from, to], step.forMs, !this.#resumes())
        return this.#network.block(from, to, step.forMs)
      case 'stall':
        journal.paused(from, step.forMs)
        return this.#process(from).stall(step.forMs)
      case 'doubt':
        journal.trouble([from, to], step.forMs, true)
        this.#lose(this.#process(from), to)
        this.world.schedule(step.forMs, () => this.#find(this.#process(from), to))
    }
  }

  /**
   * Checks the packet invariant. Connections that carry packets stay open while idle, so all members then remove each
   * other.
   */
  async endPackets(): Promise<void> {
    if (!this.#packets) return
    this.#packets.judge()
    for (const { process, messaging } of this.#members.values())
      for (const member of messaging?.connected() ?? []) process.run(() => messaging?.memberGone(member))
    await this.world.advance(QUIET_MS)
  }

  judgeQuiet(): void {
    const { journal, world } = this
    for (const [name, { process, messaging, running }] of this.#members) {
      if (!process.isUp || !messaging) continue
      const { openConnections } = messaging.metrics()
      const left = [openConnections, messaging.connected().length, process.ends.size, running.size]
      journal.check(
        'quiet',
        left.every((count) => count === 0),
        name,
        () => `connections, members, streams and handlers that are left: ${left}`,
      )
    }
    journal.check('quiet', world.pendingCount === 0, undefined, () => `${world.pendingCount} timers are left`)
    const most = MOST_UNREAD_BYTES
    const { mostUnread } = this.#network
    journal.check('bounded', mostUnread <= most, undefined, () => `${mostUnread} bytes were on their way at once`)
  }

  /**
   * Whether the session of a pair outlives its connection. On a very slow network, calls fail before the next one is
   * open.
   */
  #resumes(): boolean {
    return this.#case.latencyMs <= SHORT_LATENCY_MS
  }

  #keepBusy(name: string, forMs: number): void {
    const member = this.#members.get(name)!
    const { process, messaging } = member
    member.busyUntilMs = Math.max(member.busyUntilMs, this.world.now + forMs)
    this.journal.trouble([name], forMs, false)
    this.journal.busy(process)
    process.system.arm(forMs, () => {
      if (this.world.now < member.busyUntilMs) return
      messaging?.resume()
      this.journal.ready(process)
    })
  }

  #broadcast(from: string, sizeBytes: number): void {
    const member = this.#members.get(from)!
    const { process, messaging } = member
    if (!process.isUp || !messaging) return
    const members = [...new Set([...process.view, ...messaging.absent()])]
    const all = [...this.#members].flatMap(([to, { process: other }]) => {
      if (to === from) return []
      const sent = this.journal.begin(process, to, sizeBytes, [this.#fate(to)])
      const isOwed = !this.#fate(to) && this.#known.get(process)?.has(other)
      return [Object.assign(sent, { isBroadcast: true, owedTo: isOwed ? other : undefined })]
    })
    const end = (to: string, code?: string): void =>
      this.journal.settled(all.find((sent) => sent.to === to)!, code, true)
    const callFor = (to: string): RetainedCall => ({
      resolve: () => end(to),
      reject: ({ code }) => end(to, code),
      retained: () => end(to, 'RETAINED'),
    })
    for (const sent of all) if (!members.includes(sent.to)) this.journal.excluded(sent)
    this.#lend(member, all[0]!.number, sizeBytes, false, (body) => messaging.broadcast(body, { members, callFor }))
  }

  #process(name: string): Process {
    return this.#members.get(name)!.process
  }

  #start(name: string, life: number): void {
    const { world, journal } = this
    const process = new Process(world, name, life)
    this.#network.processes.set(name, process)
    const speaksMore = !this.#case.others.map(nameOf).includes(name)
    const keyring = new Keyring(this.#case.encrypts ? [new Uint8Array(16).fill(7)] : [])
    const running = new Set<number>()
    const scratch = Buffer.alloc(
      Math.max(HEADER_BYTES, ...this.#case.steps.map((step) => ('sizeBytes' in step ? step.sizeBytes : 0))),
    )
    const host: MessagingHost = {
      ...this.#network.host(process, { keyring }),
      carryPackets: (carrier) => this.#packets?.endpoint(process, carrier),
    }
    const messaging = speaksMore
      ? new MessagingCore(host, {
          system: process.system,
          onMessages: (messages) => {
            const { member } = messages
            for (let bytes = messages.next(); bytes; bytes = messages.next()) {
              const { number, replies } = headerOf(bytes)
              journal.delivered(number, bytes.length, member, process)
              if (replies) this.#send(name, member, HEADER_BYTES, 'message', false)
            }
          },
          acceptsMessages: () => world.now >= this.#members.get(name)!.busyUntilMs,
          onConnected: (member, isConnected) => {
            const pair = pairOf(process, this.#process(member))
            if (isConnected && !this.#connectedAtMs.has(pair)) this.#connectedAtMs.set(pair, world.now)
          },
          onGap: (member) => {
            const sender = this.#process(member)
            journal.gap(sender, process, this.#connectedAtMs.get(pairOf(sender, process)) ?? world.now)
          },
          onStore: (bytes, member) => journal.delivered(headerOf(bytes).number, bytes.length, member, process),
          onFault: (error) => journal.check('no-exception', false, name, () => String(error)),
        })
      : undefined
    this.#members.set(name, { process, messaging, scratch, running, busyUntilMs: 0 })
    if (messaging) this.#handle(messaging, process, running)
  }

  #handle(messaging: MessagingCore, process: Process, running: Set<number>): void {
    const took = (bytes: Uint8Array, from: string): number => {
      const { number } = headerOf(bytes)
      this.journal.delivered(number, bytes.length, from, process)
      return number
    }
    const wait = (ms: number, signal: AbortSignal): Promise<void> =>
      new Promise((resolve) => {
        if (ms < Number.POSITIVE_INFINITY) process.system.arm(ms, resolve)
        signal.addEventListener('abort', () => resolve())
      })
    messaging.handle('note', (body, { from }) => {
      took(body.bytes, from)
      return body
    })
    messaging.handle('echo', (body, { from }) => {
      took(body.bytes, from)
      return body
    })
    messaging.handle('fail', ({ bytes }, { from }) => {
      took(bytes, from)
      throw new Error('it fails')
    })
    for (const name of ['work', 'never'] as const)
      messaging.handle(name, async (body, { from, signal }) => {
        const number = took(body.bytes, from)
        running.add(number)
        await wait(name === 'work' ? WORK_MS * this.#random() : Number.POSITIVE_INFINITY, signal)
        running.delete(number)
        return body
      })
  }

  /** Passes a borrowed buffer to `use`. The sender reuses the buffer as soon as the call returns. */
  #lend<T>({ scratch }: Member, number: number, sizeBytes: number, replies: boolean, use: (body: Body) => T): T {
    scratch.writeUInt32BE(number, 0)
    scratch[4] = replies ? 1 : 0
    const result = use({ format: 0, bytes: scratch.subarray(0, sizeBytes) })
    scratch.fill(0xff, 0, HEADER_BYTES)
    return result
  }

  #send(from: string, to: string, sizeBytes: number, way: Way, replies: boolean): void {
    const member = this.#members.get(from)!
    const { process, messaging } = member
    if (!process.isUp || !messaging) return
    const sent = this.journal.begin(process, to, sizeBytes, [this.#fate(to)])
    if (way === 'store') sent.lane = 'store'
    const result = this.#lend(member, sent.number, sizeBytes, replies, (body) => {
      if (way === 'store') return messaging.sendToStore(to, body.bytes)
      return way === 'notification' ? messaging.notify(to, 'note', body) : messaging.send(to, body)
    })
    this.#settles(sent, result, true)
  }

  #ask(from: string, to: string, step: Extract<Step, { readonly kind: 'request' }>): void {
    const member = this.#members.get(from)!
    const { process, messaging } = member
    if (!process.isUp || !messaging) return
    const { sizeBytes, name, timeoutMs, abortMs } = step
    const isShort = timeoutMs < ENOUGH_MS || this.#case.latencyMs > SHORT_LATENCY_MS
    const mayEnd = [
      this.#fate(to) ?? outcomes[name],
      ...(isShort ? ['TIMEOUT'] : []),
      ...(abortMs > 0 ? ['ABORTED'] : []),
    ]
    const sent = this.journal.begin(process, to, sizeBytes, mayEnd, timeoutMs)
    const abort = new AbortController()
    if (abortMs > 0) process.system.arm(abortMs, () => abort.abort())
    const answer = this.#lend(member, sent.number, sizeBytes, false, (body) =>
      messaging.request(to, name, body, { timeoutMs, signal: abort.signal }),
    )
    const checked = answer.then(({ bytes }) => {
      const isRight = bytes.length === sizeBytes && headerOf(bytes).number === sent.number
      this.journal.check('handled-once', isRight, from, () => `${sent.number} got the answer of another request`)
    })
    this.#settles(sent, checked, name === 'echo')
  }

  /** Returns the error code expected for calls to a member that speaks only memberlist's protocol. */
  #fate(to: string): 'NOT_SUPPORTED' | undefined {
    return this.#case.others.map(nameOf).includes(to) ? 'NOT_SUPPORTED' : undefined
  }

  #settles(sent: Sent, result: Promise<unknown>, soon: boolean): void {
    result.then(
      () => this.journal.settled(sent, undefined, soon),
      ({ code, message }) => this.journal.settled(sent, code ?? String(message), soon),
    )
  }

  #crash(name: string, downMs: number, silent: boolean): void {
    const { process } = this.#members.get(name)!
    if (!process.isUp) return
    this.journal.trouble([name], downMs + LATE_MS, true)
    this.#network.kill(process, silent)
    for (const [other, each] of this.#members)
      if (other !== name)
        this.world.schedule(NOTICE_MS + LATE_MS * this.#random(), () => {
          if (!this.#process(name).isUp) this.#lose(each.process, name)
        })
    this.world.schedule(downMs, () => {
      this.#start(name, process.life + 1)
      const own = this.#process(name)
      for (const [other, each] of this.#members) {
        if (other === name || !each.process.isUp) continue
        this.world.schedule(NOTICE_MS * this.#random(), () => this.#find(own, other))
        this.world.schedule(NOTICE_MS * this.#random(), () => this.#find(each.process, name))
      }
    })
  }

  #lose(process: Process, member: string): void {
    process.run(() => {
      if (process.view.delete(member)) this.#members.get(process.member)?.messaging?.memberGone(member)
    })
  }

  /** Adds a member to a process's view. A sufficiently fast restart goes unnoticed, and causes no event. */
  #find(process: Process, member: string): void {
    process.run(() => {
      if (process.view.has(member) || !this.#process(member).isUp) return
      process.view.add(member)
      this.#known.set(process, (this.#known.get(process) ?? new Set<Process>()).add(this.#process(member)))
      this.#members.get(process.member)?.messaging?.memberJoined(member)
    })
  }
}

const nameOf = (index: number): string => `m${index}`

const pairOf = (from: Process, to: Process): string => `${from.member}/${from.life}>${to.member}/${to.life}`

const headerOf = (bytes: Uint8Array): { readonly number: number; readonly replies: boolean } => ({
  number: Buffer.from(bytes.buffer, bytes.byteOffset).readUInt32BE(0),
  replies: bytes[4] === 1,
})

/** The expected outcome of each request type in the absence of faults. */
const outcomes: Readonly<Record<RequestName, string | undefined>> = {
  echo: undefined,
  work: undefined,
  fail: 'HANDLER_FAILED',
  never: 'TIMEOUT',
  missing: 'NO_HANDLER',
}
