// Goal: the etcd and Consul clients trust an intermediate CA without its root. Method: a stand-in server on loopback,
// which speaks only TLS and HTTP, records whether a request arrives.
import { createSecureServer } from 'node:http2'
import { createEtcdClient } from '@hearsay/etcd'
import { type Certificate, intermediates } from '@hearsay/transport/test/certificates.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { consulRingStore } from '../src/index.ts'

const { trusted, own, sibling } = await intermediates()
const tls = { ca: trusted.cert }

const clients: Record<string, (url: string) => Promise<unknown>> = {
  etcd(url) {
    const client = createEtcdClient({ endpoints: [url], tls })
    return client.range({ prefix: 'ring' }).finally(() => client.close())
  },
  Consul(address) {
    const store = consulRingStore({ address, tls })
    return store.readRings('').finally(() => store.close())
  },
}

describe.each(Object.entries(clients))('the %s client with only an intermediate as its CA', (_, read) => {
  /** Returns `requested` if the server receives a request, or else the client's error. */
  async function outcome(certificate: Certificate): Promise<string> {
    let isRequested = false
    const server = createSecureServer({ ...certificate, allowHTTP1: true }, (_, response) => {
      isRequested = true
      // The etcd client retries a read until its timeout unless the refusal is one of etcd's own.
      response.addTrailers({ 'grpc-status': '7', 'grpc-message': 'etcdserver: permission denied' })
      response.writeHead(403, { 'content-type': 'application/grpc' }).end()
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => void server.close())
    const error = await read(`https://127.0.0.1:${(server.address() as { port: number }).port}`).catch(String)
    return isRequested ? 'requested' : String(error)
  }

  it('trusts a server of that intermediate, or says that this Node.js needs the root', async () => {
    expect(await outcome(own)).toBe('requested')
  })

  it('rejects a server of a sibling intermediate', async () => {
    expect(await outcome(sibling)).toMatch(/self.signed certificate in certificate chain/)
  })
})
