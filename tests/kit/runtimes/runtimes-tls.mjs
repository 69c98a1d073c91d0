// TLS on a runtime under test. Each runtime has another TLS library, with its own error codes and its own handling of
// sessions. The peers run on the Node.js of this script.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { pathToFileURL } from 'node:url'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { buildSync } from 'esbuild'

const DAY_MS = 86_400_000

/** Creates a CA, a valid certificate, and invalid certificates keyed by their defect. */
export async function createCertificates(folder) {
  const outfile = join(folder, 'certificates.cjs')
  const source = join(root, 'packages/transport/test/certificates.ts')
  buildSync({ entryPoints: [source], outfile, bundle: true, platform: 'node', logLevel: 'error' })
  const { authority } = (await import(pathToFileURL(outfile))).default
  const [ca, foreign, namesake] = await Promise.all(['Ours', 'Foreign', 'Ours'].map((name) => authority(name)))
  const past = { notBefore: new Date(Date.now() - 2 * DAY_MS), notAfter: new Date(Date.now() - DAY_MS) }
  return {
    ca: ca.cert,
    valid: await ca.issue({ name: 'member' }),
    otherName: await ca.issue({ name: 'member', ips: [], names: ['other.example'] }),
    commonNameOnly: await ca.issue({ name: 'member.example', ips: [] }),
    invalid: {
      foreign: await foreign.issue({ name: 'member' }),
      forged: await namesake.issue({ name: 'member' }),
      selfSigned: { cert: foreign.cert, key: foreign.key },
      expired: await ca.issue({ name: 'member', ...past }),
    },
  }
}

/** Opens a stream. Resolves with whether it was echoed, and with the session if the server offered one. */
function openStream(address, options) {
  const [host, port] = address.split(':')
  return new Promise((resolve, reject) => {
    const result = { isEchoed: false, session: undefined }
    // dskit's marker for a stream, and one byte of content.
    const socket = connect({ host, port: Number(port), ...options }, () => socket.write(Uint8Array.of(2, 42)))
    socket.setTimeout(60_000, () => {
      reject(new Error(`${address} neither echoed nor closed the connection`))
      socket.destroy()
    })
    socket.on('session', (session) => (result.session = session))
    socket.on('data', () => {
      result.isEchoed = true
      socket.destroy()
    })
    socket.on('error', () => {}).once('close', () => resolve(result))
  })
}

export async function checkClientCertificates(processes, command, { ca, valid, invalid }) {
  const server = processes.scenario(command, 'accept', { tls: { ...valid, ca, clientAuth: 'require' } })
  const { bound, lenient } = await server.next()
  for (const maxVersion of ['TLSv1.3', 'TLSv1.2']) {
    assert.ok((await openStream(bound, { ca, maxVersion, ...valid })).isEchoed, `${maxVersion}: ${server.output}`)
    for (const [name, certificate] of Object.entries({ ...invalid, missing: {} })) {
      const first = await openStream(bound, { ca, maxVersion, ...certificate })
      assert.ok(!first.isEchoed, `${maxVersion}: the ${name} certificate was accepted`)
      const { reason, detail } = await server.next()
      assert.equal(reason, 'tls-failed')
      assert.match(detail, name === 'missing' ? /offered no client certificate/ : /^its client certificate/)
      // Deno shares its sessions between all servers of a process.
      const { session } = await openStream(lenient, { ca, maxVersion, ...certificate })
      const resumed = await openStream(bound, { ca, maxVersion, ...certificate, session })
      assert.ok(!resumed.isEchoed, `${maxVersion}: the ${name} certificate was accepted in a resumed session`)
      assert.equal((await server.next()).reason, 'tls-failed')
    }
  }
}

export async function checkServerCertificates(processes, command, certificates, { hasCipherSuites }) {
  const { ca, valid, otherName, commonNameOnly, invalid } = certificates
  const tls12 = { ...valid, maxVersion: 'TLSv1.2' }
  const cases = [
    [valid, {}, /^connected$/],
    ...Object.values(invalid).map((server) => [server, {}, /^TLS_FAILED: the certificate of .*(a CA|expired)/]),
    [otherName, {}, /not valid for the name 127.0.0.1, but for DNS:other.example/],
    [otherName, { serverName: 'other.example' }, /^connected$/],
    [commonNameOnly, { serverName: 'member.example' }, /no subject alternative names/],
    [tls12, { minVersion: 'TLSv1.3' }, /accepts none of our TLS versions/],
    // The server's RSA suite does not fit its ECDSA key.
    [{ ...tls12, ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' }, {}, /no shared cipher suite/],
  ]
  if (hasCipherSuites)
    cases.push([
      { ...tls12, ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' },
      { cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'] },
      /no shared cipher suite/,
    ])
  const servers = cases.map(([options]) =>
    createServer(options, (socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1'),
  )
  try {
    await Promise.all(servers.map((server) => once(server, 'listening')))
    const peers = cases.map(([, tls], index) => ({
      tls: { ...valid, ca, ...tls },
      address: `127.0.0.1:${servers[index].address().port}`,
    }))
    const client = processes.scenario(command, 'dial', { peers })
    for (const [, , expected] of cases) for (const outcome of await client.next()) assert.match(outcome, expected)
  } finally {
    for (const server of servers) server.close()
  }
}

/**
 * Checks that a member on `hostCommand` admits one on `guestCommand`, and that a rejected member's error mentions
 * certificates.
 */
export async function checkMutualTlsCluster(processes, hostCommand, guestCommand, { ca, valid, invalid }) {
  const optionsOf = (name, certificate) => ({
    name,
    transport: 'tcp',
    tls: { ...certificate, ca, clientAuth: 'require' },
  })
  const { address } = await processes.scenario(hostCommand, 'member', { options: optionsOf('host', valid) }).next()
  const visit = (certificate) =>
    processes.scenario(guestCommand, 'visit', { options: { ...optionsOf('guest', certificate), join: [address] } })
  assert.deepEqual(await visit(valid).next(), { answer: 'hello guest', warnings: [] })
  assert.match((await visit(invalid.foreign).next()).message, /certificate/)
}
