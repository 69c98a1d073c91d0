/** A deploy behind a forwarded address: new traffic goes to the successor, and open connections stay where they are. */

import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import type { Transport } from '@hearsay/transport'

type Handler = Parameters<Transport['listen']>[0]

export interface Deploy {
  /** The number of members before the successor starts. */
  readonly size: number
  /** `tcp` is a stand-in for that transport: packets use open connections, and otherwise the simulated network. */
  readonly transport: 'udp' | 'tcp'
  /** The time between the successor's start and the old process's `leave()`. */
  readonly overlapMs: number
  /** The time for which the successor has the address before it joins. */
  readonly startupMs?: number
  /** If set, the address returns to the old process after the overlap, and the successor leaves this much later. */
  readonly rollbackMs?: number
}

/** Deploys under steady sharded calls, and returns everything that went wrong. */
export async function deploy(
  { size, transport, overlapMs, startupMs = 0, rollbackMs }: Deploy,
  cluster = new Cluster(),
) {
  const { start, save, finish, sleep } = scene(cluster)
  let target: Handler
  const { advertised } = await finish(
    cluster.network.transport('10.9.0.1:7946').listen({
      onPacket: (from, bytes) => target.onPacket(from, bytes),
      onStream: (stream) => target.onStream(stream),
      onDrop() {},
    }),
  )
  const deaths: string[] = []
  const join: string[] = []
  async function startMember(host: string, isForwarded: boolean) {
    const wrap = ({ transport: own }: { transport: Transport }): Transport => {
      if (transport === 'tcp') Object.defineProperty(own, 'carriedPackets', { value: { sent() {}, received() {} } })
      const listen = own.listen.bind(own)
      if (isForwarded)
        own.listen = async (handler) => {
          target = handler
          return { ...(await listen(handler)), advertised }
        }
      return own
    }
    const options = { name: undefined, join: join.slice(0, 1), sidecar: { wrap } }
    const member = await start(host, { save }, options)
    join.push(member.node.address)
    member.node.on('member', ({ type }) => type === 'fail' && deaths.push(`seen by ${host}`))
    await finish(member.node.ring('work').join())
    return member
  }
  const caller = await startMember('caller', false)
  const members = [caller]
  for (const index of upTo(size - 2)) members.push(await startMember(`m${index}`, false))
  const old = await startMember('old', true)
  await cluster.wait(5000)

  const keys = upTo(20).map(String)
  const acknowledged: number[] = []
  const failures: string[] = []
  const calls: Promise<unknown>[] = []
  let phase = 'overlap'
  let keptEntry = true
  void (async () => {
    for (let op = 0; phase !== 'done'; op++, await sleep(50)) {
      const own = op
      const call = caller.rooms.for(keys[op % keys.length]!).append(op)
      calls.push(
        call.then(
          () => acknowledged.push(own),
          ({ code }) => failures.push(code),
        ),
      )
      if (phase === 'overlap')
        keptEntry &&= caller.node
          .ring('work')
          .instances()
          .some(({ id }) => id === old.node.name)
    }
  })()
  await cluster.wait(2000)
  const oldTarget = target!
  target = { onPacket() {}, onStream: (stream) => stream.destroy(), onDrop() {} }
  await cluster.wait(startupMs)
  const successor = await startMember('successor', true)
  members.push(old, successor)
  await cluster.wait(overlapMs)
  if (rollbackMs) {
    target = oldTarget
    await cluster.wait(rollbackMs)
  }
  phase = 'leaving'
  await finish((rollbackMs ? successor : old).node.leave(), 3000)
  await cluster.wait(2000)
  phase = 'done'
  await finish(Promise.all(calls))
  const stored = (await finish(Promise.all(keys.map((key) => caller.rooms.for(key).read())))).flat()
  const lost = acknowledged.filter((op) => !stored.includes(op))
  return { lost, failures, deaths, keptEntry, warnings: members.flatMap(({ warnings }) => warnings) }
}
