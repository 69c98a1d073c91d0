/**
 * Acquires (claims) shards that have no holder, at startup and after a crash. The owner polls every live member twice.
 * If none was using a shard at either poll or in between, there was an instant at which it had no holder and was not in
 * transit.
 */
import type { HearsayNode, MessagingError } from '@hearsay/node'
import { backoff, pause } from '@hearsay/runtime/internal'
import type { Shard, Shards } from '../keys/shards.ts'
import { type Claim, type ClaimReply, isShardList, parseClaim, requestName } from '../protocol.ts'

const CLAIM_TIMEOUT_MS = 5000
const FIRST_RETRY_MS = 10
const LAST_RETRY_MS = 500
/** Time within which running members find a seed that has restarted. They retry it every two seconds. */
const DISCOVERY_MS = 3000
/** How long a leaving host that cannot save its keys waits for a host that has been declared dead. */
const RETURN_MS = 15_000
/** Time without a response after which a leaving host with `save` does not wait for a member. */
const SILENT_MS = 600

/** The reply assumed for a member that has not registered this sharded state. */
const uninvolved: ClaimReply = { busy: [], kept: [], bootId: '', version: 0, isHost: false, isStarting: true }

export class Claims {
  readonly #node: HearsayNode
  readonly #shards: Shards
  /** While this host leaves, the time of the first request to each member since its last response. */
  readonly #unansweredSinceMs = new Map<string, number>()
  #isRunning = false
  /** Until this time, no shard is acquired unless a member responds that has been running for longer. */
  #startingUntilMs: number
  #nextDelayMs: () => number = () => 0

  constructor(node: HearsayNode, shards: Shards) {
    this.#node = node
    this.#shards = shards
    const { settings } = shards
    const waitMs = node.seeds().length > 0 ? Math.min(DISCOVERY_MS, settings.callTimeoutMs / 2) : 0 // mutant: await-discovery
    this.#startingUntilMs = settings.system.now() + waitMs
  }

  /** Retries until this member has acquired every shard that the ring assigns to it. */
  async run(): Promise<void> {
    const { settings, closed } = this.#shards
    this.#nextDelayMs = backoff(FIRST_RETRY_MS, LAST_RETRY_MS, () => settings.system.random())
    if (this.#isRunning) return
    this.#isRunning = true
    for (let missing = this.#missing(); missing.length > 0 && !closed.aborted; missing = this.#missing()) {
      for (const shard of missing) shard.isClaiming = true
      await this.#claim(missing)
      for (const shard of missing) shard.isClaiming = false
      if (this.#missing().length > 0) await pause(settings.system, this.#nextDelayMs(), closed, false)
    }
    this.#isRunning = false
  }

  answer(body: unknown, from: string): ClaimReply {
    const { shards, members, since = Number.POSITIVE_INFINITY } = parseClaim(body)
    const { all, version, placement, settings, isLeaving } = this.#shards
    const asked = new Set(members)
    // All shards are reported as busy unless the requester is a live member here and is polling every live member.
    // Otherwise it could overlook a holder, or a member that later acquires the same shard could overlook it.
    const isComplete = placement.isLive(from) && placement.liveMembers().every((member) => asked.has(member))
    const isBusy = (shard: Shard): boolean => shard.isClaiming || isInUse(shard, since) || shard.isPresent
    const busy = isComplete ? shards.filter((index) => isBusy(all[index]!)) : shards
    const kept = busy.filter((index) => all[index]!.isKept)
    const isHost = settings.host && !isLeaving
    return { busy, bootId: this.#node.bootId, version, isHost, kept, isStarting: this.#isStarting }
  }

  /** Whether a leaving host goes on without a member, which may have crashed and not be declared dead yet. */
  isSilent(member: string): boolean {
    const { save, system } = this.#shards.settings
    return save !== undefined && system.now() - (this.#unansweredSinceMs.get(member) ?? Infinity) >= SILENT_MS
  }

  /** Whether a member has started this sharded state, and responds. */
  async responds(host: string): Promise<boolean> {
    const reply = await this.#request(host, { shards: [], members: [] })
    return reply !== undefined && reply !== uninvolved
  }

  /**
   * Whether no other member is a host. Polls the members directly, because the ring may not yet list a host that has
   * just joined.
   */
  async isLastHost(): Promise<boolean> {
    const { save, system } = this.#shards.settings
    const { keyCount, partitions } = this.#shards
    if (!save && keyCount > 0 && system.now() < partitions.failedAtMs + RETURN_MS) return false
    const members = this.#shards.placement.liveMembers()
    const others = members.filter((member) => member !== this.#node.name && !this.isSilent(member))
    const timeoutMs = save ? SILENT_MS : CLAIM_TIMEOUT_MS
    const replies = await Promise.all(others.map((member) => this.#request(member, { shards: [], members }, timeoutMs)))
    // With `save`, ignoring an unresponsive member loses no state.
    return replies.every((reply) => (reply ? !reply.isHost : save !== undefined))
  }

  /**
   * Returns the `hosts` that are leaving or unresponsive. They may have announced their departure before this member
   * started.
   */
  async findLeaving(hosts: readonly string[]): Promise<string[]> {
    const replies = await Promise.all(hosts.map((host) => this.#request(host, { shards: [], members: [] })))
    return hosts.filter((_, at) => replies[at] !== uninvolved && !replies[at]?.isHost)
  }

  get #isStarting(): boolean {
    return this.#shards.settings.system.now() < this.#startingUntilMs
  }

  #missing(): Shard[] {
    const { all, placement } = this.#shards
    return placement.hasQuorum ? all.filter(({ index, isHeld }) => !isHeld && placement.isOwner(index)) : []
  }

  async #claim(missing: readonly Shard[]): Promise<void> {
    const { all, placement, version } = this.#shards
    const members = placement.liveMembers()
    const free = new Set(missing.map(({ index }) => index))
    const poll = async (member: string, first: ClaimReply | undefined): Promise<ClaimReply | undefined> => {
      const reply = await this.#request(member, { shards: Array.from(free), members, since: first?.version })
      if (reply === undefined || (first && first.bootId !== reply.bootId)) free.clear()
      else for (const index of reply.busy) free.delete(index)
      return reply
    }
    const others = members.filter((member) => member !== this.#node.name)
    const replies = await Promise.all(others.map((member) => poll(member, undefined)))
    for (const shard of missing) {
      shard.keptBy = others.find((_, at) => replies[at]?.kept.includes(shard.index))
      if (shard.keptBy !== undefined && !shard.isHeld) shard.refuseWaiting({ refused: 'moved', to: shard.keptBy })
    }
    if (this.#isStarting) return
    if (free.size > 0) await Promise.all(others.map((member, at) => poll(member, replies[at])))
    const asked = new Set(members)
    if (!placement.hasQuorum || !placement.liveMembers().every((member) => asked.has(member))) return
    for (const index of free) {
      const shard = all[index]!
      if (shard.isHeld || isInUse(shard, version) || !placement.isOwner(index)) continue
      shard.setHeld(true)
      shard.resume()
    }
  }

  /** Requests a member's use of the given shards. Resolves with `undefined` if the member does not respond. */
  async #request(member: string, claim: Claim, timeoutMs: number = CLAIM_TIMEOUT_MS): Promise<ClaimReply | undefined> {
    if (this.#shards.isLeaving && !this.#unansweredSinceMs.has(member))
      this.#unansweredSinceMs.set(member, this.#shards.settings.system.now())
    try {
      const name = requestName(this.#shards.settings.name, 'claim')
      const reply = await this.#node.request<ClaimReply>(member, name, claim, { timeoutMs })
      this.#unansweredSinceMs.delete(member)
      if (!reply.isStarting) this.#startingUntilMs = Number.NEGATIVE_INFINITY
      return isShardList(reply.busy) && isShardList(reply.kept) ? reply : undefined
    } catch (error) {
      const { code } = error as MessagingError
      // A host that cannot be connected to, because its version is incompatible, may hold any shard.
      const isGoMember = code === 'NOT_SUPPORTED' && !this.#shards.placement.hosts.includes(member)
      if (code !== 'NO_HANDLER' && !isGoMember) return undefined
      this.#unansweredSinceMs.delete(member)
      return uninvolved
    }
  }
}

/** Whether a shard is in transit, or has been acquired or released since the shard table's version `since`. */
const isInUse = ({ isFrozen, outgoingCount, version }: Shard, since: number): boolean =>
  isFrozen || outgoingCount > 0 || version > since
