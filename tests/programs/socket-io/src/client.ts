/** A Socket.IO client that records its events. */
import { io as connect, type ManagerOptions, type Socket, type SocketOptions } from 'socket.io-client'

export type ClientOptions = Partial<ManagerOptions & SocketOptions>

export class Client {
  readonly socket: Socket
  /** The name and the arguments of each event, without its callback. */
  readonly events: unknown[][] = []

  constructor(url: string, options: ClientOptions) {
    this.socket = connect(url, { forceNew: true, reconnection: false, transports: ['websocket'], ...options })
    this.socket.onAny((...event) => this.events.push(event.filter((argument) => typeof argument !== 'function')))
  }

  get id(): string {
    return this.socket.id!
  }

  /** The names of the events so far. */
  get names(): unknown[] {
    return this.events.map(([name]) => name)
  }

  /** The arguments of the next event of a name. */
  next(name: string): Promise<unknown[]> {
    return new Promise((resolve) => this.socket.once(name, (...args) => resolve(args)))
  }

  /** Answers each event of a name. */
  answer(name: string, ...answer: unknown[]): void {
    this.socket.on(name, (...args) => args.at(-1)(...answer))
  }

  /** Closes the transport, as a network failure does. */
  async drop(): Promise<void> {
    const disconnected = this.next('disconnect')
    this.socket.io.engine.close()
    await disconnected
  }

  /**
   * Connects again, as if a load balancer had picked the server at `url`. Resolves with whether the session was
   * recovered.
   */
  async reconnect(url: string): Promise<boolean> {
    const connected = this.next('connect')
    Object.assign(this.socket.io, { uri: url })
    this.socket.io.opts.port = new URL(url).port
    this.socket.connect()
    await connected
    return this.socket.recovered
  }
}
