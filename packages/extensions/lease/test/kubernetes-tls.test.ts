// Goal: the Kubernetes client trusts an intermediate CA without its root, as client-go does. Method: a real KubeConfig,
// and a stand-in HTTPS server on loopback.
import { createServer } from 'node:https'
import { type Certificate, intermediates } from '@hearsay/transport/test/certificates.ts'
import { KubeConfig } from '@kubernetes/client-node'
import { expect, it, onTestFinished } from 'vitest'
import { ask } from '../src/stores/kubernetes-api.ts'

const { trusted, own, sibling } = await intermediates()

/** Returns the response of a server with this certificate, or the client's error. */
async function outcome(certificate: Certificate): Promise<string> {
  const server = createServer(certificate, (_, response) => response.end('ok'))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const url = `https://127.0.0.1:${(server.address() as { port: number }).port}`
  const config = new KubeConfig()
  const caData = Buffer.from(trusted.cert).toString('base64')
  config.loadFromClusterAndUser({ name: 'test', server: url, caData, skipTLSVerify: false }, { name: 'app' })
  const { signal } = new AbortController()
  return ask(config, { method: 'GET', path: '/readyz', signal }).then(({ text }) => text, String)
}

it('the Kubernetes client trusts a server of an intermediate CA, or says that this Node.js needs the root', async () => {
  expect(await outcome(own)).toBe('ok')
})

it('the Kubernetes client rejects a server of a sibling intermediate', async () => {
  expect(await outcome(sibling)).toMatch(/is not trusted .*give the KubeConfig the `caFile`/)
})
