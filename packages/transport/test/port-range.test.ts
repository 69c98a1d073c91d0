import { expect, it, vi } from 'vitest'
import { bindFirstFree, portRangeProblems } from '../src/sockets/port-range.ts'
import { udpTcpTransport } from '../src/sockets/udp-tcp.ts'

it.each([
  [1, 256],
  [65_535, 65_535],
])('the ports from %i to %i are a valid range', (first, last) => {
  expect(portRangeProblems({ bindPortRange: { first, last }, advertisePort: 0 })).toEqual([])
})

it.each([
  [{ first: 0, last: 1 }, {}, 'two ports'],
  [{ first: 1.5, last: 2 }, {}, 'two ports'],
  [{ first: 65_535, last: 65_536 }, {}, 'two ports'],
  [{ first: 1, last: 2, step: 1 }, {}, 'two ports'],
  [{ first: 2, last: 1 }, {}, 'end before it begins'],
  [{ first: 1, last: 257 }, {}, 'at most 256 ports'],
  [{ first: 1, last: 2 }, { bindPort: 0 }, 'a fixed port'],
  [{ first: 1, last: 2 }, { advertisePort: 1 }, 'an advertised port'],
])('the range %o is rejected with the options %o', (bindPortRange, options, message) => {
  expect(() => udpTcpTransport({ bindAddress: '127.0.0.1', bindPortRange, ...options })).toThrow(
    expect.objectContaining({ code: 'INVALID_ADDRESS', message: expect.stringContaining(message) }),
  )
})

it('no further port is tried after an error that does not concern the port', async () => {
  const bind = vi.fn().mockRejectedValue(new Error('no such address'))
  await expect(bindFirstFree({ first: 1, last: 2 }, bind)).rejects.toThrow('no such address')
  expect(bind).toHaveBeenCalledOnce()
})
