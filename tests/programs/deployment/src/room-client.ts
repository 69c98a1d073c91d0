/** A client of the SSE recipe that keeps what a browser would show. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import type { PresenceDiff } from '@hearsay/node'
import { createParser } from 'eventsource-parser'

export class RoomClient {
  readonly messages: string[] = []
  gaps = 0
  isClosed = false
  readonly response: IncomingMessage
  readonly #online = new Set<string>()

  /** Resolves on the response's headers, which the first event flushes. */
  static async connect(url: string): Promise<RoomClient> {
    const request = get(url, { agent: false })
    const [response] = await once(request, 'response')
    // Tests kill servers, and look at `isClosed`.
    request.on('error', () => {})
    return new RoomClient(response)
  }

  private constructor(response: IncomingMessage) {
    const parser = createParser({ onEvent: ({ event, data }) => this.#receive(event, JSON.parse(data)) })
    this.response = response
    response.setEncoding('utf8').on('data', (text: string) => parser.feed(text))
    response.on('close', () => {
      this.isClosed = true
    })
  }

  get online(): string[] {
    return [...this.#online].sort()
  }

  close(): void {
    this.response.destroy()
  }

  #receive(event: string | undefined, data: unknown): void {
    if (event === 'message') this.messages.push(data as string)
    else if (event === 'gap') this.gaps++
    else if (event === 'presence') {
      const { joins, leaves } = data as PresenceDiff
      for (const { key, isLast } of leaves) if (isLast) this.#online.delete(key)
      for (const { key } of joins) this.#online.add(key)
    } else throw new Error(`unexpected event ${event}`)
  }
}
