/** The opener's end of a stream. */
import { MemberStream, UNUSED_DIRECTION_MS } from './member-stream.ts'

/**
 * A handler that has returned without reading is closed when its reply is confirmed, unless an upload has begun. So the
 * opener confirms a reply only once it has shown whether it uploads: by writing, or by reading to the end without that.
 */
export class OpenedStream extends MemberStream {
  protected override peerEnded(): void {
    if (this.hasSent) return this.confirm()
    // A later turn, so that code which awaits the reply can still write.
    this.once('end', () => this.system.afterIo(() => this.hasWriter || this.confirm()))
    this.after(UNUSED_DIRECTION_MS, () => this.confirm())
  }

  protected override sent(): void {
    this.confirm()
  }
}
