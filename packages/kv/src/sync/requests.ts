/** Matches the requests of syncs with their replies. Every reply is a list of positions in its request. */
import type { Disarm } from '@hearsay/runtime'
import { FIRST_SYNC_ID } from '../connections/messages.ts'
import type { KvSystem } from '../types/system.ts'

/** Time after which a reply counts as lost, although the connection has stayed open. */
const REPLY_TIMEOUT_MS = 30_000
const CHECK_EVERY_MS = 250
/** Keeps the ids below that of the greeting. */
const ID_COUNT = 2 ** 30

interface Request {
  readonly member: string
  readonly resolve: (positions: ReadonlySet<number>) => void
  readonly reject: (cause: unknown) => void
  /** Set once the request has been sent. */
  sent?: { readonly atMs: number; readonly connectionId: number | undefined }
}

export class Requests {
  // Invariant: `#disarm` is set while there is a request.
  readonly #system: KvSystem
  readonly #connectionId: (member: string) => number | undefined
  /** The requests by id and member. */
  readonly #pending = new Map<string, Request>()
  #count: number
  #disarm: Disarm | undefined

  /** `firstId` differs between processes, so that a late reply matches no request of a restarted member. */
  constructor(system: KvSystem, connectionId: (member: string) => number | undefined, firstId: number) {
    this.#system = system
    this.#connectionId = connectionId
    this.#count = firstId
  }

  /** Resolves with the reply. Rejects if `send` does, or if the reply may have been lost. */
  ask(
    member: string,
    send: (id: number) => Promise<void>,
    id: number = FIRST_SYNC_ID + (this.#count++ % ID_COUNT),
  ): Promise<ReadonlySet<number>> {
    const name = `${id} ${member}`
    const reply = new Promise<ReadonlySet<number>>((resolve, reject) => {
      const request: Request = { member, resolve, reject }
      this.#pending.set(name, request)
      this.#disarm ??= this.#system.arm(CHECK_EVERY_MS, () => this.#check())
      send(id).then(() => {
        request.sent = { atMs: this.#system.now(), connectionId: this.#connectionId(member) }
      }, reject)
    })
    return reply.finally(() => this.#pending.delete(name))
  }

  answered(member: string, id: number, positions: Iterable<number>): void {
    this.#pending.get(`${id} ${member}`)?.resolve(new Set(positions))
  }

  close(): void {
    this.#disarm?.()
    for (const { reject } of this.#pending.values()) reject(new Error('the store was closed'))
  }

  #check(): void {
    const sinceMs = this.#system.now() - REPLY_TIMEOUT_MS
    for (const { member, sent, reject } of this.#pending.values())
      if (sent && (sent.atMs <= sinceMs || sent.connectionId !== this.#connectionId(member)))
        reject(new Error(`${member} has not replied`))
    this.#disarm = this.#pending.size > 0 ? this.#system.arm(CHECK_EVERY_MS, () => this.#check()) : undefined
  }
}
