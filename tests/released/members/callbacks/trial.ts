/**
 * Runs one program on a current and a released host through one fault, and compares the rows with a ledger of the
 * acknowledged calls.
 */
import * as today from '@hearsay/sharding'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { MixedCluster, type Version } from '../../mixed-cluster.ts'
import { Database } from './database.ts'
import { FAULTS, type FaultName } from './faults.ts'
import { PROGRAMS, type ProgramName } from './programs.ts'

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
const ROUND_MS = 6000
/** The call that is left for another writer. */
const FOREIGN_OP = 7

export const OCCASIONS = [
  'in steady operation',
  'at the first save',
  'before a deploy',
  'before a late deploy',
] as const
export type Occasion = (typeof OCCASIONS)[number]

export async function trial(program: ProgramName, fault: FaultName, occasion: Occasion) {
  const cluster = new MixedCluster()
  const db = new Database(cluster.world)
  async function start(name: string, version: Version) {
    const { shardedState } = version === 'today' ? today : await importReleased<typeof today>(version, 'sharding')
    const node = await cluster.start(name, version)
    const { add, ...callbacks } = PROGRAMS[program](db)
    const options: object = {
      ...callbacks,
      version: 'version',
      methods: { add },
      system: cluster.processOf(name).options.system,
      logger: false,
    }
    type Methods = { add(state: object, op: number): unknown }
    return { node, state: await cluster.finish(shardedState<Methods>(node, 'state', options as never)) }
  }
  const [caller, other] = [await start('caller', 'today'), await start('other', RELEASE)]
  const ledger: (readonly [key: string, op: number])[] = []
  async function round(...ops: number[]) {
    for (const key of KEYS)
      for (const op of ops)
        caller.state
          .for(key)
          .add(op)
          .then(
            () => ledger.push([key, op]),
            () => {},
          )
    await cluster.wait(ROUND_MS)
  }
  const running = new Set([caller, other])
  async function deploy() {
    running.add(await start('next', 'today'))
    void other.node.leave()
  }

  await cluster.wait(4000)
  if (occasion !== 'at the first save') for (const op of [0, 1]) await round(op)
  const settleMs = FAULTS[fault]({
    db,
    crash() {
      cluster.crash('other')
      running.delete(other)
    },
    pause: (ms) => cluster.processOf('other').pause(ms),
    partition(ms) {
      cluster.network.cut(caller.node.address, other.node.address, 'both')
      cluster.world.schedule(ms, () => cluster.network.heal())
    },
    editRows() {
      for (const key of KEYS)
        void db
          .sleep(1000)
          .then(() => db.append(key, [FOREIGN_OP]))
          .then(() => ledger.push([key, FOREIGN_OP]))
    },
  })
  await round(2, 3)
  if (occasion === 'before a deploy') await deploy()
  for (const op of [4, 5, 6]) await round(op)
  if (occasion === 'before a late deploy') await deploy()
  await cluster.wait(settleMs)
  // Calls reject while the database is down, so a long fault may have left the ledger empty.
  await round(8)
  await cluster.finish(Promise.all([...running].map(({ node }) => node.leave())))

  const lost = ledger.filter(([key, op]) => !db.row(key).ops.includes(op)).length
  const doubled = KEYS.map((key) => db.row(key).ops).reduce((sum, ops) => sum + ops.length - new Set(ops).size, 0)
  return { lost, doubled, acknowledged: ledger.length }
}
