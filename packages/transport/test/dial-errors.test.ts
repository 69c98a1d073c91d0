// Tests that dial and listen errors suggest a remedy, by converting system errors and checking the messages.
import { expect, it } from 'vitest'
import { dialFailed, listenFailed } from '../src/errors.ts'
import { dialTlsError, TlsIdentity } from '../src/sockets/tls.ts'

it.each([
  ['ECONNREFUSED', 'start that member, or correct the port'],
  ['EHOSTUNREACH', 'correct the address, or check the network'],
  ['ENETUNREACH', 'correct the address, or check the network'],
  ['ETIMEDOUT', 'open its port for TCP'],
  ['EMFILE', 'cannot be reached: EMFILE'],
])('the dial error for %s suggests a remedy', (code, remedy) => {
  expect(dialFailed('10.0.0.9:7946', Object.assign(new Error(code), { code })).message).toContain(remedy)
})

it('the error for a refused IPv6 dial suggests making the peer listen on IPv6', () => {
  const refused = Object.assign(new Error(), { code: 'ECONNREFUSED' })
  expect(dialFailed('[fd00::1]:7946', refused).message).toMatch(/make it listen on IPv6.*bind-addr=::/)
  expect(dialFailed('10.0.0.9:7946', refused).message).not.toContain('IPv6')
})

it('the error for a refused dial to another host suggests changing its bindAddress', () => {
  const refused = Object.assign(new Error(), { code: 'ECONNREFUSED' })
  expect(dialFailed('10.0.0.9:7946', refused).message).toMatch(/make it listen on this address.*bindAddress/)
  expect(dialFailed('127.0.0.1:7946', refused).message).not.toContain('bindAddress')
})

it.each([
  ['EAFNOSUPPORT', 'set an IPv4 bindAddress'],
  ['EMFILE', 'cannot be bound: EMFILE'],
])('the listen error for %s says: %s', (code, text) => {
  expect(listenFailed({ code }, 'TCP', '[::1]:7946')).toMatchObject({
    code: 'ADDRESS_NOT_AVAILABLE',
    message: expect.stringContaining(text),
  })
})

it.each([
  ['INVALID_PURPOSE', 'extended key usage'],
  ['INVALID_CA', 'not a valid CA'],
  ['ERR_SSL_TLSV1_ALERT_UNKNOWN_CA', 'does not trust the CA'],
  ['ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED', 'it has expired'],
  ['ERR_SSL_SSL/TLS_ALERT_CERTIFICATE_REVOKED', 'our certificate: certificate revoked'],
  ['ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR', 'handshake: internal error'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'offers no cipher suite'],
])('the TLS error for %s says: %s', (code, text) => {
  expect(dialTlsError('10.0.0.9:7946', { code }, new TlsIdentity({}, () => {})).message).toContain(text)
})
