/** Queues requests to a release without sessions, which rejects concurrent requests above a fixed limit. */
import { OrderedMap } from '@hearsay/runtime'
import { MAX_WAITING_BYTES } from '../sessions/outbox.ts'
import { type RequestFrame, withOwnBody } from '../wire/frames.ts'

/** Concurrent requests to a member whose release has no sessions. Further requests are queued locally. */
export const MAX_REQUESTS_PER_MEMBER = 1024

interface Waiting {
  readonly frames: OrderedMap<number, RequestFrame>
  sizeBytes: number
}

const sizeOf = ({ body, headers }: RequestFrame): number => body.length + (headers?.bytes.length ?? 0)

export class RequestSlots {
  readonly #waiting = new Map<string, Waiting>()

  has(member: string): boolean {
    return this.#waiting.size > 0 && this.#waiting.has(member)
  }

  /** Whether another request must be queued, given the number of unanswered requests. */
  isNeeded(member: string, unanswered: number): boolean {
    return unanswered >= MAX_REQUESTS_PER_MEMBER || this.has(member)
  }

  /** Queues a request. Returns false if the queue is full. */
  wait(member: string, frame: RequestFrame): boolean {
    const waiting = this.#waiting.get(member) ?? { frames: new OrderedMap(), sizeBytes: 0 }
    if (waiting.sizeBytes + sizeOf(frame) > MAX_WAITING_BYTES) return false
    waiting.frames.set(frame.id, withOwnBody(frame))
    waiting.sizeBytes += sizeOf(frame)
    this.#waiting.set(member, waiting)
    return true
  }

  /** Removes a queued request. Returns false if it was not in the queue. */
  remove(member: string, id: number): boolean {
    const waiting = this.has(member) ? this.#waiting.get(member) : undefined
    const frame = waiting?.frames.get(id)
    if (!waiting || !frame) return false
    waiting.frames.delete(id)
    waiting.sizeBytes -= sizeOf(frame)
    if (waiting.frames.size === 0) this.#waiting.delete(member)
    return true
  }

  /**
   * Dequeues the oldest requests, up to the concurrency limit. `unanswered` includes queued requests; 0 dequeues them
   * all.
   */
  take(member: string, unanswered: number): RequestFrame[] {
    const { frames } = this.#waiting.get(member)!
    const taken: RequestFrame[] = []
    while (frames.size > 0 && (unanswered === 0 || unanswered - frames.size < MAX_REQUESTS_PER_MEMBER)) {
      const [id, frame] = frames.oldest!
      this.remove(member, id)
      taken.push(frame)
    }
    return taken
  }
}
