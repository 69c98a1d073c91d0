/** Generates HTTP load on a daemon: viewers of its live page, and API clients. */
import { Agent, get, type IncomingMessage, type RequestOptions } from 'node:http'
import { apiToken } from '@hearsay/test-kit/processes/http-api.ts'

/** The paths that API clients request in rotation, typical of pages, scrapers and scripts. */
const PATHS = ['/api/v1/members', '/api/v1/kv', '/api/v1/rings', '/metrics', '/ready', '/api/v1/kv/scale%2Fvalues']

/** The results of a load run. */
export interface Visits {
  readonly requests: number
  /** Number of requests that got no response or a status other than 200. */
  readonly failures: number
  /** Median response time in milliseconds. `p99Ms` is the 99th percentile. */
  readonly p50Ms: number
  readonly p99Ms: number
  /** Total number of updates that the viewers received. */
  readonly updates: number
  readonly viewersAtTheEnd: number
}

/** Generates load until `signal` aborts. */
export async function visit(http: string, viewers: number, perSecond: number, signal: AbortSignal): Promise<Visits> {
  const open = new Set<IncomingMessage>()
  let updates = 0
  for (let viewer = 0; viewer < viewers; viewer++) {
    const stream = await answer(`${http}/api/v1/overview`, { headers: { accept: 'text/event-stream' } })
    if (stream.statusCode !== 200) throw new Error(`a viewer was answered with ${stream.statusCode}`)
    open.add(stream)
    stream.setEncoding('utf8').on('data', (text: string) => {
      updates += text.split('event: ').length - 1
    })
    stream.on('error', () => {}).once('close', () => open.delete(stream))
  }
  const agent = new Agent({ keepAlive: true, maxSockets: 32 })
  const times: number[] = []
  let failures = 0
  const ask = async (path: string): Promise<void> => {
    const since = performance.now()
    try {
      const response = await answer(http + path, { agent })
      for await (const _ of response);
      if (response.statusCode !== 200) failures++
    } catch {
      failures++
    }
    times.push(performance.now() - since)
  }
  const asked: Promise<void>[] = []
  const since = performance.now()
  // The number of requests due follows from the elapsed time, so a late timer does not lower the rate.
  while (!signal.aborted) {
    const due = ((performance.now() - since) / 1000) * perSecond
    while (asked.length < due) asked.push(ask(PATHS[asked.length % PATHS.length]!))
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
  await Promise.all(asked)
  const viewersAtTheEnd = open.size
  for (const stream of open) stream.destroy()
  agent.destroy()
  times.sort((a, b) => a - b)
  const at = (share: number): number => times[Math.floor(times.length * share)] ?? 0
  return { requests: times.length, failures, p50Ms: at(0.5), p99Ms: at(0.99), updates, viewersAtTheEnd }
}

const answer = (url: string, options: RequestOptions): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    get(url, { ...options, headers: { ...options.headers, authorization: `Bearer ${apiToken}` } }, resolve).once(
      'error',
      reject,
    )
  })
