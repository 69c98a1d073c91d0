/** A proxy in front of the API server of Kubernetes, which counts requests, refuses some, and ends watches. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import { Agent, request as httpsRequest } from 'node:https'
import type { AddressInfo } from 'node:net'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import type { Kubernetes } from './kubernetes.ts'

export interface KubernetesProxy {
  readonly url: string
  /** Method and path of each request. */
  readonly requests: string[]
  /** Returns the HTTP status with which to reject a request, or `undefined` to forward it. */
  refuse: (request: string) => number | undefined
  /** Rewrites the path of a forwarded request. */
  rewrite: (path: string) => string
  /** Closes all watches, as the API server does after some minutes. */
  endWatches(): void
  close(): void
}

export async function startProxy({ url, certificates }: Kubernetes): Promise<KubernetesProxy> {
  const agent = new Agent({ keepAlive: true, ca: readFileSync(certificates) })
  const watches = new Set<ServerResponse>()
  const server = createServer((request, response) => {
    const line = `${request.method} ${request.url}`
    proxy.requests.push(line)
    const status = proxy.refuse(line)
    if (status !== undefined) return response.writeHead(status).end()
    const { method, headers } = request
    const passed = httpsRequest(`${url}${proxy.rewrite(request.url!)}`, { method, headers, agent }, (answer) => {
      response.writeHead(answer.statusCode!, answer.headers).flushHeaders()
      answer.pipe(response)
    })
    passed.on('error', () => response.destroy())
    request.pipe(passed)
    if (line.includes('watch=true')) watches.add(response)
    response.on('close', () => {
      watches.delete(response)
      passed.destroy()
    })
  })
  server.listen(0, HOST)
  await once(server, 'listening')
  const proxy: KubernetesProxy = {
    url: `http://${HOST}:${(server.address() as AddressInfo).port}`,
    requests: [],
    refuse: () => undefined,
    rewrite: (path) => path,
    endWatches() {
      for (const response of watches) response.end()
    },
    close() {
      server.close()
      server.closeAllConnections()
      agent.destroy()
    },
  }
  return proxy
}
