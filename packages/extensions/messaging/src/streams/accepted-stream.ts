/**
 * The handler's end of a stream. A handler need not close a direction that it does not use. If its promise resolves
 * after it has ended or read to the end, the unused direction is closed at once. Otherwise it has a minute to use it.
 */
import { MemberStream, UNUSED_DIRECTION_MS } from './member-stream.ts'

export class AcceptedStream extends MemberStream {
  #hasRead = false

  /** Called when the handler has returned no promise, or its promise has resolved. */
  handlerReturned(hasResolved: boolean): void {
    if (hasResolved && this.readableEnded && !this.#hasReplied) return this.endUnused()
    const isDone = hasResolved && this.writableEnded
    const onFinish = (): void => {
      // An upload that is confirmed cannot fail at its opener, so nothing is gained by discarding it early.
      if (!this.hasUnread || (isDone && !this.hasConfirmed)) this.#closeUnread()
      this.expectReader()
    }
    if (this.writableFinished) onFinish()
    else this.once('finish', onFinish)
    this.once('end', () => this.#hasReplied || this.after(UNUSED_DIRECTION_MS, () => this.#closeUnanswered()))
  }

  /** Closes the stream if it has no reader in a minute. */
  expectReader(): void {
    this.after(UNUSED_DIRECTION_MS, () => this.#closeUnread())
  }

  /** Destroys the stream although the application has not asked for that. */
  override abandon(error: Error): void {
    if (!this.destroyed) this.#reportUnread()
    super.abandon(error)
  }

  override _read(): void {
    this.#hasRead = true
    this.confirm()
    super._read()
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    if (this.hasConfirmed) this.#reportUnread()
    super._destroy(error, done)
  }

  /** An opener that has the whole reply would take a confirmation for success, even if the handler never reads. */
  protected override peerEnded(): void {
    if (this.#hasRead || !this.writableEnded || !this.hasUnread) this.confirm()
  }

  get #hasReplied(): boolean {
    return this.writableEnded || this.hasWriter
  }

  #closeUnanswered(): void {
    if (this.#hasReplied) return
    this.closeWrites()
    this.destroy(new Error(`the handler sent no reply within ${UNUSED_DIRECTION_MS / 1000} s`))
  }

  #closeUnread(): void {
    if (this.readableFlowing !== null) return
    if (this.hasUnread) return this.abandon(new Error('the handler has not read the upload'))
    if (this.hasPeerEnded) return void this.resume()
    this.onCut = () => {}
    this.destroy()
  }

  #reportUnread(): void {
    if (this.hasUnread) this.reportDiscard('unread')
  }
}
