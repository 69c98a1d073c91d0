/** Explains calls on one `Ring` of a member that were meant for another one with the same key. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { RingHandles } from '../options/ring-options.ts'

const REMEDY = 'Keep the object that joined, or call node.ring(key) without options after the join'

export class OtherHandles {
  readonly #key: string
  readonly #id: string
  readonly #handles: RingHandles | undefined
  readonly #logger: Pick<ProblemLogger, 'warn'>
  readonly #warned = new Set<string>()

  constructor(key: string, id: string, handles: RingHandles | undefined, logger: Pick<ProblemLogger, 'warn'>) {
    this.#key = key
    this.#id = id
    this.#handles = handles
    this.#logger = logger
  }

  /** The remedy to append to a NOT_JOINED error, or an empty string. */
  get advice(): string {
    return this.#handles?.hasJoined() ? ` through this object, but through one with other options. ${REMEDY}` : ''
  }

  /** Records a join. Two registrations of one id overwrite each other's entry. */
  joining(): void {
    if (this.#handles?.hasJoined(this.#id)) this.#warn('ring.join()', 'registers the same instance a second time')
  }

  /** Records a leave without a registration. Repeating the leave of an instance with its own id is no mistake. */
  leaving(hadJoined: boolean): void {
    if (this.#handles?.hasJoined(hadJoined ? this.#id : undefined)) this.#warn('ring.leave()', 'does nothing')
  }

  /** Records an ownership check by a handle that has never joined. */
  checkingOwnership(): void {
    const handles = this.#handles
    if (handles?.hasDefaultId && handles.hasJoined() && !handles.hasJoined(this.#id))
      this.#warn('ring.owns()', 'checks an instance id that has not joined')
  }

  #warn(call: string, problem: string): void {
    if (this.#warned.has(call)) return
    this.#warned.add(call)
    this.#logger.warn(
      `${call} ${problem}, because this member joined the ring through an object with other options. ${REMEDY}`,
      { ring: this.#key, instance: this.#id, call, code: 'HEARSAY_RING_OTHER_HANDLE' },
    )
  }
}
