/** Forks the process of a demo member and communicates with it over IPC. */
import { type ChildProcess, fork } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Command, MemberOptions, Notice, Request } from './messages.ts'
import type { StoreClient } from './store/protocol.ts'

type NoticeOf<Type extends Notice['type']> = Extract<Notice, { type: Type }>

/** Time after which a process that has not exited is killed. A stalled process cannot handle SIGTERM. */
const END_TIMEOUT_MS = 2000

export class MemberProcess {
  readonly name: string
  /** Calls the replicated store through this member. */
  readonly store: StoreClient = {
    write: (item) => this.#callStore('write', item),
    read: (key) => this.#callStore('read', key),
    forget: (request) => this.#callStore('forget', request),
    inspect: () => this.#callStore('inspect', undefined),
  }
  readonly #process: ChildProcess
  readonly #notices = new EventEmitter().setMaxListeners(0)
  #nextId = 1

  /** `errors` selects whether the child's stderr is inherited or discarded. */
  constructor(options: MemberOptions, errors: 'inherit' | 'ignore') {
    const script = fileURLToPath(new URL('./member.js', import.meta.url))
    this.name = options.name
    this.#process = fork(script, [JSON.stringify(options)], { stdio: ['ignore', 'ignore', errors, 'ipc'] })
    this.#process.on('message', (notice) => this.#notices.emit('notice', notice))
    this.#process.on('exit', () => this.#notices.emit('exit'))
    // A process that could not be started emits no `exit`. A failed `send` is followed by one.
    this.#process.on('error', () => this.#process.pid === undefined && this.#notices.emit('exit'))
  }

  /** Sends a command without waiting for the response. Returns the request ID. */
  send(command: Command): number {
    const request: Request = { id: this.#nextId++, command }
    if (this.#process.connected) this.#process.send(request)
    return request.id
  }

  /** Sends a command and resolves with the response once the member has executed it. */
  request(command: Command): Promise<NoticeOf<'answer'>> {
    const id = this.send(command)
    return this.next('answer', (notice) => notice.id === id, undefined, id)
  }

  /**
   * Resolves with the next notice of this type that satisfies `isWanted`. Rejects on a member error, on exit or on
   * timeout. With `requestId`, the errors of other requests are ignored.
   */
  next<Type extends Notice['type']>(
    type: Type,
    isWanted: (notice: NoticeOf<Type>) => boolean = () => true,
    timeoutMs = 60_000,
    requestId?: number,
  ): Promise<NoticeOf<Type>> {
    const stops: (() => void)[] = []
    const next = new Promise<NoticeOf<Type>>((resolve, reject) => {
      const fail = (why: string): void => reject(new Error(`${this.name} ${why}`))
      const timer = setTimeout(() => fail(`sent no "${type}" within ${timeoutMs / 1000} s`), timeoutMs)
      stops.push(
        () => clearTimeout(timer),
        this.on(type, (notice) => isWanted(notice) && resolve(notice)),
        this.on(
          'error',
          ({ id, message }) => (requestId === undefined || id === requestId) && fail(`reports: ${message}`),
        ),
        this.onExit(() => fail('has ended')),
      )
    })
    return next.finally(() => {
      for (const stop of stops) stop()
    })
  }

  /** Calls `listener` for every notice of this type. Returns a function that unsubscribes. */
  on<Type extends Notice['type']>(type: Type, listener: (notice: NoticeOf<Type>) => void): () => void {
    const inner = (notice: Notice): void => {
      if (notice.type === type) listener(notice as NoticeOf<Type>)
    }
    this.#notices.on('notice', inner)
    return () => this.#notices.off('notice', inner)
  }

  onExit(listener: () => void): () => void {
    this.#notices.on('exit', listener)
    return () => this.#notices.off('exit', listener)
  }

  /** Terminates the process and waits for it to exit. `SIGKILL` simulates a crash. */
  async end(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return
    const exit = once(this.#process, 'exit')
    this.#process.kill(signal)
    const timer = setTimeout(() => this.#process.kill('SIGKILL'), END_TIMEOUT_MS)
    await exit.finally(() => clearTimeout(timer))
  }

  async #callStore<Value>(method: keyof StoreClient, argument: unknown): Promise<Value> {
    const id = this.send({ do: 'call-store', method, argument })
    const { value, failure } = await this.next('result', (notice) => notice.id === id, undefined, id)
    if (failure !== undefined) throw new Error(failure)
    return value as Value
  }
}
