/** Members connected by in-memory streams that tests can break, stall and inspect. */
import type { StreamHandler, TransportStream } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { MessagingCore } from '../src/calls/core.ts'
import type { CoreOptions } from '../src/calls/options.ts'
import type { MessagingHost } from '../src/sessions/host.ts'
import type { Body } from '../src/wire/bodies.ts'
import type { ChunkFrame, Frame, MessageFrame, ReceivedFrame } from '../src/wire/frames.ts'
import { ReceivedMessages } from '../src/wire/received-messages.ts'

interface Link {
  readonly written: Uint8Array[]
  readonly pieceBytes: number
  readonly near: End
  readonly far: End
}

interface Member {
  readonly host: MessagingHost
  readonly messaging: MessagingCore
  /** The received messages, with their senders. */
  readonly received: (readonly [from: string, text: string])[]
}

/**
 * One end of an in-memory stream. Written data arrives at the other end in a later event loop turn, in chunks of
 * `pieceBytes`.
 */
class End implements TransportStream {
  readonly remote: string
  other!: End
  stalled = false
  #handler: StreamHandler | undefined
  #isClosed = false
  #hasEnded = false
  readonly #waiting: (Uint8Array | 'end')[] = []
  readonly #link: Pick<Link, 'written' | 'pieceBytes'>

  constructor(remote: string, link: Pick<Link, 'written' | 'pieceBytes'>) {
    this.remote = remote
    this.#link = link
  }

  /** The number of writes that have arrived but have not been read. */
  get unreadCount(): number {
    return this.#waiting.length
  }

  receive(handler: StreamHandler): void {
    this.#handler = handler
    this.deliver()
  }

  write(bytes: Uint8Array): void {
    if (this.#isClosed || this.#hasEnded) return
    this.#link.written.push(Uint8Array.from(bytes))
    this.other.arrive(Uint8Array.from(bytes))
  }

  arrive(item: Uint8Array | 'end'): void {
    this.#waiting.push(item)
    setImmediate(() => this.deliver())
  }

  deliver(): void {
    while (this.#handler && !this.stalled && !this.#isClosed && this.#waiting.length > 0) {
      const item = this.#waiting.shift()!
      if (item === 'end') {
        this.#handler.onEnd()
        if (this.#hasEnded) this.close()
        continue
      }
      const { pieceBytes } = this.#link
      for (let at = 0; at < item.length && !this.#isClosed; at += pieceBytes)
        this.#handler.onData(item.slice(at, at + pieceBytes))
    }
  }

  end(): void {
    if (this.#hasEnded || this.#isClosed) return
    this.#hasEnded = true
    this.other.arrive('end')
  }

  destroy(): void {
    if (this.#isClosed) return
    this.close(new Error('destroyed'))
    setImmediate(() => this.other.close(new Error('reset')))
  }

  close(error?: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#handler?.onClose(error)
  }
}

type Accept = Parameters<MessagingHost['acceptMembers']>[0]

export class Members {
  readonly all = new Map<string, Member>()
  readonly links: Link[] = []
  pieceBytes = 65_536
  keys: readonly Uint8Array[] = []
  /** The names of members that support only memberlist's protocol. */
  readonly memberlistOnly = new Set<string>()
  /** The names of members that lack a flag that the protocol requires. */
  readonly incompatible = new Set<string>()
  readonly unreachable = new Set<string>()
  readonly #accepts = new Map<string, Accept>()

  add(name: string, options: CoreOptions = {}, more: Partial<MessagingHost> = {}): MessagingCore {
    const received: [string, string][] = []
    const host: MessagingHost = {
      ...more,
      name,
      label: 'test',
      encryption: { keyring: new Keyring(this.keys) },
      acceptMembers: (accept) => void this.#accepts.set(name, accept),
      dialMember: async (to, offer) => {
        const hello = this.#greeting(name, offer)
        await new Promise((resolve) => setImmediate(resolve))
        if (this.memberlistOnly.has(to)) return undefined
        const accept = this.#accepts.get(to)
        if (!accept) throw Object.assign(new Error(`no live member is named ${to}`), { code: 'UNKNOWN_MEMBER' })
        if (this.unreachable.has(to)) throw Object.assign(new Error('refused'), { code: 'CONNECT_FAILED' })
        const offered = accept.answer(name, hello)
        if (!offered) return undefined
        const answer = this.#greeting(to, offered)
        const link = { written: [], pieceBytes: this.pieceBytes }
        const [near, far] = [new End(to, link), new End(name, link)]
        near.other = far
        far.other = near
        this.links.push({ ...link, near, far })
        setImmediate(() => accept.opened({ member: name, address: `${name}:1`, hello, ownHello: answer, stream: far }))
        return { member: to, address: `${to}:1`, hello: answer, ownHello: hello, stream: near }
      },
    }
    const messaging = new MessagingCore(host, {
      onMessages: (messages) => {
        for (const { body } of each(messages)) received.push([messages.member, Buffer.from(body).toString()])
      },
      onStore: () => {},
      ...options,
    })
    this.all.set(name, { host, messaging, received })
    return messaging
  }

  /** Clears a required flag (value 2 in feature byte 25) in the hello of an incompatible member. */
  #greeting(name: string, hello: Uint8Array): Uint8Array {
    return this.incompatible.has(name) ? hello.map((byte, at) => (at === 25 ? byte & ~2 : byte)) : hello
  }

  received(name: string): Member['received'] {
    return this.all.get(name)!.received
  }

  close(): void {
    for (const { messaging } of this.all.values()) messaging.close()
  }
}

/** Yields the individual messages of a batch. */
export function* each(messages: ReceivedMessages): Generator<MessageFrame> {
  for (let body = messages.next(); body; body = messages.next())
    yield { kind: 'message', format: messages.format, body }
}

/** Expands `messages` frames into individual message frames. */
export const singly = (frames: readonly (ReceivedFrame | ChunkFrame)[]): readonly (Frame | ChunkFrame)[] =>
  frames.flatMap((frame): readonly (Frame | ChunkFrame)[] =>
    frame.kind === 'messages' ? [...each(new ReceivedMessages('', '', frame))] : [frame],
  )

export const text = (value: string): Body => ({ format: 0, bytes: Buffer.from(value) })
export const textOf = ({ bytes }: Body): string => Buffer.from(bytes).toString()
