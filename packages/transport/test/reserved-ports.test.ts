// Tests binding where blocks of ports fail with EACCES, as those that Windows reserves for Hyper-V do.
import { expect, it, vi } from 'vitest'
import { listenFailed } from '../src/errors.ts'
import { bindFirstFree } from '../src/sockets/port-range.ts'
import { bindSharedPort, MAX_PORT_ATTEMPTS } from '../src/sockets/socket-transport.ts'

/** Imitates a system that assigns ports in sequence from 40000, and fails with the code that `codeOf` returns. */
function binder(codeOf: (port: number) => string | undefined = () => undefined) {
  let next = 40_000
  return vi.fn(async (wanted: number) => {
    const port = wanted || next++
    const code = codeOf(port)
    if (code) throw listenFailed({ code }, 'UDP', `127.0.0.1:${port}`)
    return { port, close: async () => {} }
  })
}

const reservedBlock = (port: number) => (port < 40_100 ? 'EACCES' : undefined)

it('port 0 leaves a block that is reserved for UDP', async () => {
  const [tcp, udp] = await bindSharedPort(0, [binder(), binder(reservedBlock)])
  expect(udp!.port).toBeGreaterThanOrEqual(40_100)
  expect(tcp!.port).toBe(udp!.port)
})

it('port 0 moves on if the first port outside the block is in use', async () => {
  let taken: number | undefined
  const udp = binder((port) => {
    if (!reservedBlock(port)) taken ??= port
    return port === taken ? 'EADDRINUSE' : reservedBlock(port)
  })
  await expect(bindSharedPort(0, [binder(), udp])).resolves.toHaveLength(2)
})

it.each([
  [0, 'EACCES', MAX_PORT_ATTEMPTS],
  [0, 'ERR_ACCESS_DENIED', 1],
  [7946, 'EACCES', 1],
])('port %i that always fails with %s is given up after attempt %i', async (port, code, attempts) => {
  const bind = binder(() => code)
  await expect(bindSharedPort(port, [bind])).rejects.toMatchObject({ code: 'PERMISSION_DENIED' })
  expect(bind).toHaveBeenCalledTimes(attempts)
})

it('a port range skips reserved ports, and reports the denial only if all are reserved', async () => {
  const range = { first: 40_098, last: 40_101 }
  const allReserved = binder(() => 'EACCES')
  const oneInUse = binder((port) => (port === range.first ? 'EADDRINUSE' : 'EACCES'))
  expect(await bindFirstFree(range, binder(reservedBlock))).toMatchObject({ port: 40_100 })
  await expect(bindFirstFree(range, allReserved)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' })
  await expect(bindFirstFree(range, oneInUse)).rejects.toMatchObject({ code: 'PORT_RANGE_FULL' })
})

it('a denial advises a port of 1024 or higher only for a privileged port', () => {
  const messageFor = (port: number) => listenFailed({ code: 'EACCES' }, 'TCP', `[::1]:${port}`).message
  expect(messageFor(1023)).toContain('1024 or higher')
  for (const port of [0, 1024, 50_000]) expect(messageFor(port)).not.toContain('or higher')
  expect(messageFor(50_000)).toContain('reserved')
})
