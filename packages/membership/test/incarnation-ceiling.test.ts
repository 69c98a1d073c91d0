// A message that is ignored for an incarnation near 2^32 is logged and counted with its sender.
import { LOG_PERIOD_MS } from '@hearsay/runtime/src/logging/process-warnings.ts'
import { encodePacket, encodeStreamMessage, type PacketMessage, Part } from '@hearsay/wire'
import { expect, it } from 'vitest'
import { ACCUSATION_CEILING } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const HIGHEST = 2 ** 32 - 1
const SENDER = '10.0.0.99:7946'
const versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCurrent: 2,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
}
const record = { address: Uint8Array.of(10, 0, 0, 50), port: 7946, meta: null, versions }
const ignore = (): void => {}

async function setUp() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const warnings: unknown[] = []
  const warn = (_message: string, fields?: unknown): void => void warnings.push(fields)
  const member = world.member('a', network, { logger: { debug: ignore, info: ignore, warn, error: warn } })
  await world.finish(member.start())
  const sender = network.transport(SENDER)
  await sender.listen({ onPacket: ignore, onStream: ignore, onDrop: ignore })
  const packet = async (message: PacketMessage): Promise<void> => {
    sender.send(member.address, encodePacket([new Part(message)], { compression: 'none', checksum: false }), 'gossip')
    await world.pass(10)
  }
  const pushPull = async (name: string, state: number, incarnation: number): Promise<void> => {
    const stream = await world.finish(sender.dial(member.address, { timeoutMs: 1000 }))
    const nodes = [{ ...record, name, state, incarnation }]
    stream.write(encodeStreamMessage({ type: 'push-pull', join: false, nodes, userState: new Uint8Array(0) }))
    await world.pass(10)
  }
  return { world, member, warnings, packet, pushPull }
}

it.for([
  { via: 'packet', type: 'suspect', name: 'a', incarnation: ACCUSATION_CEILING },
  { via: 'packet', type: 'dead', name: 'other', incarnation: HIGHEST },
  { via: 'packet', type: 'alive', name: 'other', incarnation: HIGHEST },
  { via: 'push/pull', state: 0, type: 'alive', name: 'a', incarnation: HIGHEST },
  { via: 'push/pull', state: 1, type: 'suspect', name: 'other', incarnation: HIGHEST },
  // A push/pull entry in the dead state is applied as a suspect message, and one in the left state as a dead message.
  { via: 'push/pull', state: 2, type: 'suspect', name: 'a', incarnation: ACCUSATION_CEILING },
  { via: 'push/pull', state: 3, type: 'dead', name: 'other', incarnation: ACCUSATION_CEILING },
] as const)('logs the sender of an ignored $via with $type about $name at incarnation $incarnation', async (row) => {
  const { member, warnings, packet, pushPull } = await setUp()
  const { type, name, incarnation } = row
  if (row.via === 'push/pull') await pushPull(name, row.state, incarnation)
  else await packet({ ...record, type, node: name, from: 'x', incarnation })
  expect(warnings).toEqual([{ code: 'HEARSAY_INCARNATION_TOO_HIGH', peer: SENDER, type, name, incarnation }])
  expect(member.metrics().dropsByPeer).toEqual({ '10.0.0.99': { 'incarnation-ceiling': 1 } })
})

it('the incarnation ceiling logs each sender once per period, counts each message, and ignores none below it', async () => {
  const { world, member, warnings, packet } = await setUp()
  const accuse = (incarnation: number) => packet({ type: 'suspect', node: 'other', from: 'x', incarnation })
  await accuse(ACCUSATION_CEILING - 1)
  for (let count = 0; count < 3; count++) await accuse(HIGHEST)
  await world.pass(LOG_PERIOD_MS)
  await accuse(HIGHEST)
  expect(warnings).toMatchObject([{ incarnation: HIGHEST }, { alsoSinceThen: 2 }])
  expect(member.metrics().dropsByPeer).toEqual({ '10.0.0.99': { 'incarnation-ceiling': 4 } })
})
