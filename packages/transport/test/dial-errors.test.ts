// Tests that dial errors suggest a remedy, by converting system errors and checking the messages.
import { expect, it } from 'vitest'
import { dialFailed } from '../src/errors.ts'

it.each([
  ['ECONNREFUSED', 'start that member, or correct the port'],
  ['EHOSTUNREACH', 'correct the address, or check the network'],
  ['ENETUNREACH', 'correct the address, or check the network'],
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
