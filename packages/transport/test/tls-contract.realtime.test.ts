// The contract tests over TLS, with and without client certificates.
import { describe, it } from 'vitest'
import { transportContract } from '../src/contract.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import type { TlsOptions } from '../src/sockets/tls-options.ts'
import { authority } from './certificates.ts'
import { loadCases } from './contract-split.ts'

const ca = await authority('Test authority')
const [alice, bob] = [await ca.issue({ name: 'alice' }), await ca.issue({ name: 'bob' })]
const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }

const cases: Readonly<Record<string, TlsOptions>> = {
  'TLS 1.3': { minVersion: 'TLSv1.3' },
  'mutual TLS': { clientAuth: 'require' },
}

for (const [title, options] of Object.entries(cases))
  describe(`TCP with dskit framing over ${title}`, () => {
    transportContract(
      async () => ({
        a: tcpTransport({ ...loopback, tls: { ...alice, ca: ca.cert, ...options } }),
        b: tcpTransport({ ...loopback, tls: { ...bob, ca: ca.cert, ...options } }),
        cleanup: async () => {},
      }),
      // contract.test.ts runs the quick cases with client certificates.
      options.clientAuth ? loadCases : { describe, it },
    )
  })
