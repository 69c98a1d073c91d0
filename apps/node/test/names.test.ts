// Goal: two live processes never share a name without an error, and a restart at another address is not a conflict.
// Method: nodes on a memory network, and two on loopback sockets.
import type { Logger } from '@hearsay/runtime'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { failure, soon, start, statuses } from './nodes.ts'

const warnings = () => {
  const lines: { readonly message: string; readonly fields: unknown }[] = []
  const nothing = (): void => {}
  const warn = (message: string, fields?: unknown) => void lines.push({ message, fields })
  const logger: Logger = { debug: nothing, info: nothing, warn, error: warn }
  return { logger, names: () => lines.filter(({ message }) => message.includes('the same name')), lines }
}
const inUse = (holder: string, own: string) => expect.stringMatching(`name api is in use .* ${holder}, .* ${own} `)

function places() {
  const network = memoryNetwork()
  return (host: number) => ({ transport: network.transport(`10.0.0.${host}:7946`) })
}

it('a second process with the name of a live member fails to start', async () => {
  const options = { name: 'api', bindAddress: '127.0.0.1', bindPort: 0 }
  const first = await start(options)
  const error = await failure({ ...options, join: [first.address], joinTimeoutMs: 1000 })
  expect(error).toMatchObject({ code: 'NAME_IN_USE', message: inUse(first.address, '127.0.0.1:\\d+') })
  expect(error.seeds).toMatchObject([{ outcome: 'failed', code: 'NAME_IN_USE' }])
})

it('a process that finds its name in use after its start stays unjoined and reports why, and both members warn', async () => {
  const at = places()
  const [one, two] = [warnings(), warnings()]
  const db = await start({ name: 'db', transport: at(9).transport })
  const first = await start({ name: 'api', transport: at(1).transport, join: [db.address], logger: one.logger })
  // The two processes detect the conflict only through the seed `db`. The other seed, `stranger`, has no peers.
  const stranger = await start({ name: 'stranger', transport: at(8).transport })
  const seeds: string[] = []
  const second = await start({
    name: 'api',
    transport: at(2).transport,
    join: [() => seeds],
    logger: two.logger,
    rejoinIntervalMs: 50,
    joinRetry: { minBackoffMs: 20, maxBackoffMs: 50, maxRetries: 0 },
  })
  seeds.push(stranger.address, db.address)
  const reason = inUse(first.address, second.address)
  await soon(() => expect(second.seeds()).toMatchObject(seeds.map((seed) => ({ seed, outcome: 'failed', reason }))))
  expect(second.joined).toBe(false)
  await soon(() => {
    expect(one.names()).toMatchObject([{ fields: { address: first.address, claimedBy: second.address } }])
    expect(two.names()).toMatchObject([{ fields: { address: second.address, claimedBy: first.address } }])
  })
  // Closing the first process frees the name.
  await first.close()
  await soon(() => expect(second.joined).toBe(true))
  await soon(() => expect(db.members().find(({ name }) => name === 'api')?.address).toBe(second.address))
})

it('leave() on a process rejected for a duplicate name does not remove the live member with that name', async () => {
  const at = places()
  const db = await start({ name: 'db', transport: at(9).transport })
  await start({ name: 'api', transport: at(1).transport, join: [db.address] })
  const second = await start({ name: 'api', transport: at(2).transport })
  await second.join([db.address])
  const seen: string[] = []
  db.on('member', ({ type }) => void seen.push(type))
  await second.leave()
  await new Promise((resolve) => setTimeout(resolve, 200))
  expect(seen.filter((type) => type === 'leave' || type === 'fail')).toEqual([])
  expect(statuses(db)).toEqual({ db: 'alive', api: 'alive' })
})

it('a member that restarts at another address after a crash joins without a name conflict warning', async () => {
  const at = places()
  const [one, two] = [warnings(), warnings()]
  const db = await start({ name: 'db', transport: at(9).transport, logger: one.logger })
  const before = await start({ name: 'api', transport: at(1).transport, join: [db.address] })
  await before.close()
  const after = await start({
    name: 'api',
    transport: at(2).transport,
    join: [db.address],
    requireJoin: true,
    logger: two.logger,
  })
  expect(after.joined).toBe(true)
  await soon(() => expect(statuses(db)).toEqual({ db: 'alive', api: 'alive' }))
  await soon(() => expect(db.members().find(({ name }) => name === 'api')?.address).toBe(after.address))
  expect([...one.names(), ...two.names()]).toEqual([])
})

it('two members whose instances share an id in a ring both warn', async () => {
  const at = places()
  const [one, two] = [warnings(), warnings()]
  const a = await start({ name: 'a', transport: at(1).transport, logger: one.logger })
  const b = await start({ name: 'b', transport: at(2).transport, join: [a.address], logger: two.logger })
  const ring = { instanceId: 'localhost', heartbeatPeriodMs: 500 }
  for (const node of [a, b]) await node.ring('workers', { ...ring, address: node.address }).join({ tokens: 4 })
  const shared = ({ lines }: typeof one) => lines.filter(({ message }) => message.includes('uses the same id'))
  await soon(() => {
    expect(shared(one)).toMatchObject([{ fields: { instance: 'localhost', otherAddress: b.address } }])
    expect(shared(two)).toMatchObject([{ fields: { instance: 'localhost', otherAddress: a.address } }])
  })
})

it('two processes that start together with one name and different seeds detect the conflict', async () => {
  const at = places()
  const [one, two] = [warnings(), warnings()]
  // Only gossip can reveal the conflict, because the next push/pull is much later.
  const tuning = { pushPull: { intervalMs: 60_000 } }
  const first = await start({ name: 'db-1', transport: at(8).transport, tuning })
  const second = await start({ name: 'db-2', transport: at(9).transport, tuning, join: [first.address] })
  const options = { name: 'api', tuning }
  const [demanding, other] = await Promise.all([
    failure({ ...options, transport: at(1).transport, join: [first.address], requireJoin: true, logger: one.logger }),
    start({ ...options, transport: at(2).transport, join: [second.address], logger: two.logger }),
  ])
  expect(demanding).toMatchObject({
    code: 'NAME_IN_USE',
    message: expect.stringMatching(/name api .* 10\.0\.0\.2:7946, .* 10\.0\.0\.1:7946/),
  })
  expect(one.names()).toMatchObject([{ fields: { address: '10.0.0.1:7946', claimedBy: '10.0.0.2:7946' } }])
  expect(two.names()).toMatchObject([{ fields: { address: '10.0.0.2:7946', claimedBy: '10.0.0.1:7946' } }])
  expect(other.problems()).toMatchObject([{ code: 'HEARSAY_NAME_IN_USE' }])
})
