/** The chapter on the replicated store. */
import type { MemberProcess } from '../member-process.ts'
import { Ledger } from '../store/ledger.ts'
import { type Holder, Movement } from '../store/movement.ts'
import { COPY_COUNT, storeKeys } from '../store/protocol.ts'
import type { TourCluster } from './tour-cluster.ts'

/** Makes a member join the store. The result follows the member's reports. */
export async function joinStore(member: MemberProcess): Promise<Holder> {
  member.send({ do: 'join-store' })
  const holder = { name: member.name, replica: await member.next('replica', ({ isJoined }) => isJoined) }
  member.on('replica', (replica) => Object.assign(holder, { replica }))
  return holder
}

/** Adds eve to the members that have joined, and kills finn. Resolves with whether every write was read back. */
export async function replicatedStore(cluster: TourCluster, joined: readonly Holder[]): Promise<boolean> {
  const { printer, members } = cluster
  const show = (what: string): void => printer.event({ chapter: 'store', what })
  printer.chapter(
    '7. A replicated store survives a crash',
    'A ring assigns each key to three members. When one is gone, the others hand its keys over.',
  )
  const holders = [...joined, await joinStore(cluster.member('eve'))]
  const [ledger, client] = [new Ledger(), cluster.member('ada').store]
  const writeAll = (): Promise<unknown> => Promise.all(storeKeys.map((key) => ledger.write(client, key)))
  const checkAll = (): Promise<unknown> => Promise.all(storeKeys.map((key) => ledger.check(client, key)))
  const replicated = (some: readonly Holder[]): Promise<unknown> =>
    cluster.until(
      () =>
        some.every(({ replica }) => replica.entries === replica.keys.length) &&
        some.flatMap(({ replica }) => replica.keys).length === COPY_COUNT * storeKeys.length,
    )
  await writeAll()
  // A write is acknowledged before its third replica has it.
  await replicated(holders)
  show(`${members.length} members acknowledge writes to ${ledger.tally().acknowledged} keys`)

  const movement = new Movement(holders)
  const dead = cluster.member('ada').next('member', ({ event, name }) => event === 'fail' && name === 'finn')
  await cluster.remove('finn').end('SIGKILL')
  await checkAll()
  await writeAll()
  show(`finn is killed, and ${ledger.failedCount} of the next ${storeKeys.length} writes fail`)
  await dead
  await client.forget({ id: 'finn', acceptLoss: false })
  const survivors = holders.filter(({ name }) => name !== 'finn')
  await replicated(survivors)
  for (const { name } of survivors) {
    const keys = storeKeys.filter((key) => movement.of(key, survivors).to.includes(name))
    if (keys.length > 0) show(`${name} takes over finn's copy of ${keys.join(', ')}`)
  }

  await checkAll()
  const { acknowledged, readBack, lost } = ledger.tally()
  show(`${readBack} of ${acknowledged} acknowledged writes are read back, and ${lost} are lost`)
  return acknowledged > 0 && readBack === acknowledged
}
