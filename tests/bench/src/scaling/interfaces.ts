/** The HTTP API, the pages and the commands of a node. Each call fails unless the request succeeds. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { type Admin, createAdmin } from '@hearsay/admin'
import { serveHttp } from '@hearsay/admin/src/http-server.ts'
import { exitCodes } from '@hearsay/cli/src/errors.ts'
import type { HearsayNode } from '@hearsay/node'
import type { Operations } from './collection.ts'

export interface Interfaces {
  /** Sends a request such as `GET /ready`, and reads the response. */
  http(request: string, body?: string | URLSearchParams, accept?: string): Promise<void>
  /** Returns the body of a resource. */
  text(path: string): Promise<string>
  events(path: string): Promise<AsyncIterable<Uint8Array>>
  /** Opens an event stream, and closes it when the first data arrives. */
  firstEvent(path: string): Promise<void>
  command(...args: string[]): Promise<void>
  commandWithInput(stdin: string, ...args: string[]): Promise<void>
}

let thread: Worker | undefined
let totalCommandNs = 0

/** The CPU time that commands have used in their thread. */
export const commandNs = (): number => totalCommandNs

const adminOf = (node: HearsayNode): Admin => createAdmin(node, { authorize: () => true })

async function send(admin: Admin, request: string, body?: string | URLSearchParams, accept = '*/*'): Promise<Response> {
  const [method = '', path] = request.split(' ')
  const headers = { accept, ...(typeof body === 'string' && { 'content-type': 'application/json' }) }
  const response = await admin.fetch(new Request(`http://localhost${path}`, { method, headers, body: body ?? null }))
  if (response.status >= 400) assert.fail(`${request}: ${await response.text()}`)
  return response
}

async function drain({ body }: Response): Promise<void> {
  for await (const _ of body ?? []);
}

export async function interfacesOf(node: HearsayNode): Promise<Interfaces> {
  const admin = adminOf(node)
  const { url } = await serveHttp('127.0.0.1', 0, admin)
  const commandWithInput = async (stdin: string, ...args: string[]): Promise<void> => {
    thread ??= new Worker(new URL('command-thread.mjs', import.meta.url), { execArgv: [] })
    thread.postMessage({ args: ['--http', url, ...args], stdin })
    const [{ status, errors, usedNs }] = await once(thread, 'message')
    assert(status === exitCodes.ok || status === exitCodes.findings, `hearsay ${args.join(' ')}: ${errors}`)
    totalCommandNs += usedNs
  }
  const events = async (path: string) => (await send(admin, `GET ${path}`, undefined, 'text/event-stream')).body!
  return {
    events,
    http: (...request) => send(admin, ...request).then(drain),
    text: async (path) => (await send(admin, `GET ${path}`)).text(),
    async firstEvent(path) {
      for await (const chunk of await events(path)) if (Buffer.from(chunk).includes('data:')) return
    },
    command: (...args) => commandWithInput('', ...args),
    commandWithInput,
  }
}

/** The reads that monitoring repeats, which report on every collection of a node. */
export function monitoring(node: HearsayNode): Operations {
  const admin = adminOf(node)
  return {
    '`HearsayNode.metrics`, `GET /metrics`': () => send(admin, 'GET /metrics').then(drain),
    // An open overview is cached, and would slow the later operations.
    '`GET /api/v1/overview`, opened anew': async () => {
      const opened = adminOf(node)
      await send(opened, 'GET /api/v1/overview').then(drain)
      opened.close()
    },
  }
}
