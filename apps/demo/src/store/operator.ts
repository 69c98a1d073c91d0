/** Acts as the store's user and operator: writes and checks its keys, and forgets the members that were killed. */
import { setTimeout as sleep } from 'node:timers/promises'
import { counted } from '@hearsay/admin/internal'
import { Refusal } from '../actions.ts'
import type { EventLog } from '../event-log.ts'
import { hasEnded, type ShownMember } from '../member-state.ts'
import { now } from '../messages.ts'
import { Ledger } from './ledger.ts'
import { type Cause, type Holder, Movement } from './movement.ts'
import { type RingState, type StoreClient, storeKeys } from './protocol.ts'

/** Pause between two writes to one key, which is read before and after each. */
const WRITE_INTERVAL_MS = 2500
/** Interval at which a member is asked for its view of the ring. */
const INSPECT_INTERVAL_MS = 200
/** Time without a move after which the store counts as waiting for the members that lack their data. */
const BLOCKED_AFTER_MS = 5000

export type StoreMember = Holder &
  Pick<ShownMember, 'condition' | 'side' | 'statuses'> & { readonly client: StoreClient }

const refuse = (): Promise<never> => Promise.reject(new Error('no member is running'))
const noClient: StoreClient = { write: refuse, read: refuse, forget: refuse, inspect: refuse }

/** Whether a member has keys that its view of the ring does not account for, as it does at the end of a move. */
const hasOtherKeys = ({ replica }: Holder): boolean => replica.entries > replica.keys.length

export class StoreOperator {
  readonly ledger: Ledger = new Ledger()
  /** Whether the first members have joined, so that the writes have begun. */
  isStarted = false
  /** The ring, and the member whose view it is. */
  ring: (RingState & { readonly member: string }) | undefined
  /** What the latest change of the members has moved. */
  movement: Movement | undefined
  readonly #log: EventLog
  readonly #onChange: () => void
  /** The latest process of each member, oldest first. */
  #members: readonly StoreMember[] = []
  /** The members for which a `forget` is in flight, and those for which one has failed. */
  readonly #forgetting = new Set<StoreMember>()
  readonly #notForgotten = new WeakSet<StoreMember>()
  #progressedAt = now()
  #loggedLostCount = 0
  #isMoving = false
  #isClosed = false

  constructor(log: EventLog, onChange: () => void) {
    this.#log = log
    this.#onChange = onChange
  }

  /** The members whose processes are alive. */
  get holders(): readonly StoreMember[] {
    return this.#members.filter((member) => !hasEnded(member))
  }

  /** Whether the latest change of the members is still moving keys, or waiting to. */
  get isMoving(): boolean {
    return this.#isMoving
  }

  /** The members without their data that no move has been able to replace or refill. */
  get blockers(): readonly string[] {
    return now() - this.#progressedAt < BLOCKED_AFTER_MS ? [] : this.#withoutData().map(({ name }) => name)
  }

  /** Whether a member may lack acknowledged writes: it has missed some, is out of reach, or lacks keys. */
  mayBeBehind({ name, replica }: Holder): boolean {
    const { behind = [], unavailable = [] } = this.ring?.status ?? {}
    return replica.isBehind || replica.entries < replica.keys.length || [...behind, ...unavailable].includes(name)
  }

  /** Whether the store still counts on a member. */
  isInRing({ name }: Holder): boolean {
    const { picture, status } = this.ring ?? {}
    return Boolean(picture?.instances.some(({ id }) => id === name) || status?.unavailable.includes(name))
  }

  follow(member: StoreMember): void {
    this.#members = [...this.#members.filter(({ name }) => name !== member.name), member]
  }

  /** Notes a change of the members. Call it before the change, while the keys are where they were. */
  willChange(name: string, cause: Cause): void {
    if (!this.isStarted) return
    if (!this.#isMoving) this.movement = new Movement(this.holders)
    this.movement?.causes.set(name, cause)
    this.#isMoving = true
  }

  /** Forgets the members that the store waits for, at the price of the writes that only they had. */
  acceptLoss(): void {
    const { blockers } = this
    if (this.#isAnyAway) throw new Refusal('a member that is stalled or cut off may have the data: wait, or heal first')
    if (blockers.length === 0) throw new Refusal('the store does not wait for a member whose data is gone')
    const members = this.#withoutData()
    this.#log.add(`the data of ${blockers.join(', ')} is given up, with acceptLoss`)
    this.#progressedAt = now()
    void (async () => {
      for (const { name } of members)
        await this.#client.forget({ id: name, acceptLoss: true }).catch((error) => this.#logFailure(name, error))
    })()
  }

  /** Runs until {@link close}. Call it when the first members are up. */
  async run(): Promise<void> {
    for (; !this.#isClosed; await sleep(INSPECT_INTERVAL_MS)) {
      const contact = this.#contact
      const state = await contact?.client.inspect().catch(() => undefined)
      if (this.#isClosed) return
      if (contact === undefined) this.ring = undefined
      else if (state) this.ring = { ...state, member: contact.name }
      this.#step()
      this.#onChange()
    }
  }

  close(): void {
    this.#isClosed = true
  }

  /** The oldest running process. A newer one may have founded a second ring on its side of a partition. */
  get #contact(): StoreMember | undefined {
    return this.#members.find(({ condition }) => condition === 'running')
  }

  get #client(): StoreClient {
    return this.#contact?.client ?? noClient
  }

  /** Whether a living member is out of reach. A move may be waiting for it, and goes on when it is back. */
  get #isAnyAway(): boolean {
    return this.holders.some(
      (member) =>
        member.side > 0 || member.condition === 'stalled' || (member.condition === 'running' && this.#isGone(member)),
    )
  }

  #isGone({ name }: StoreMember): boolean {
    return ['dead', 'left', undefined].includes(this.#contact?.statuses.get(name))
  }

  #step(): void {
    const withoutData = this.#withoutData()
    if (withoutData.length === 0 || this.ring?.status?.move || this.#isAnyAway) this.#progressedAt = now()
    for (const member of withoutData) if (hasEnded(member)) void this.#forget(member)
    if (this.ring && this.ring.status?.move === undefined && this.#members.every((each) => this.#isSettled(each)))
      this.#settle()
    const { lost } = this.ledger.tally()
    if (lost > 0 && this.#loggedLostCount === 0) this.#log.add('the store has lost acknowledged writes')
    this.#loggedLostCount = lost
  }

  #isSettled(member: StoreMember): boolean {
    if (hasEnded(member)) return !this.isInRing(member)
    return member.replica.isJoined && !hasOtherKeys(member) && member.condition !== 'stopping'
  }

  #settle(): void {
    if (!this.isStarted) for (const [index, key] of storeKeys.entries()) void this.#keepWriting(key, index)
    this.isStarted = true
    const { movement, holders } = this
    if (!this.#isMoving || !movement) return
    this.#isMoving = false
    const count = storeKeys.filter((key) => movement.of(key, holders).to.length > 0).length
    this.#log.add(`the handover has ended: ${counted(count, 'key')} got a new replica`)
  }

  /** Returns the members of the ring that are known to be dead, or have restarted and not got their data back. */
  #withoutData(): readonly StoreMember[] {
    return this.#members.filter((member) =>
      hasEnded(member)
        ? this.isInRing(member) && this.#isGone(member)
        : !member.replica.isJoined && this.ring?.status?.unavailable.includes(member.name),
    )
  }

  /** Without this, the ring would wait ten minutes for a killed member, or until the next join or leave. */
  async #forget(member: StoreMember): Promise<void> {
    const { name } = member
    if (this.#forgetting.has(member)) return
    this.#forgetting.add(member)
    const isFirst = !this.#notForgotten.has(member)
    if (isFirst) this.#log.add(`${this.#contact?.name} calls ring.forget('${name}') to restore the copies of its keys`)
    await this.#client.forget({ id: name, acceptLoss: false }).catch((error: unknown) => {
      this.#notForgotten.add(member)
      if (isFirst && this.#withoutData().includes(member)) this.#logFailure(name, error)
    })
    // The latest view of the ring may be from before the call.
    await sleep(WRITE_INTERVAL_MS)
    this.#forgetting.delete(member)
  }

  #logFailure(name: string, error: unknown): void {
    if (!this.#isClosed) this.#log.add(`${name} is not forgotten: ${(error as Error).message}`)
  }

  /** The keys are written together at first, and evenly spaced from then on. */
  async #keepWriting(key: string, index: number): Promise<void> {
    let pauseMs = (WRITE_INTERVAL_MS * index) / storeKeys.length
    const hasCopy = (): boolean => this.holders.some((each) => each.replica.keys.includes(key) || hasOtherKeys(each))
    for (; !this.#isClosed; pauseMs = WRITE_INTERVAL_MS) {
      await this.ledger.check(this.#client, key, hasCopy)
      await this.ledger.write(this.#client, key)
      await this.ledger.check(this.#client, key)
      await sleep(pauseMs)
    }
  }
}
