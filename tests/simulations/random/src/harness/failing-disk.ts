/** A disk fault that is repaired while its member keeps running. */
import type { DiskFault, World } from '@hearsay/simulator'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import type { Journal } from './journal.ts'
import type { SafetyInvariant, WriteLedger, Writer } from './write-ledger.ts'

/** The default `snapshotIntervalMs`, and a second for the save. */
export const SAVE_MS = 6000

export type SafetyLedger = Journal<SafetyInvariant> & { readonly writes: WriteLedger }

/** Checks that `problems()` lists the failing save during the fault, and neither before nor after it. */
export async function failAndRepairDisk(
  world: World,
  ledger: SafetyLedger,
  member: Writer,
  fault: DiskFault,
): Promise<void> {
  const { label, node, host } = member
  const check = (): void => {
    const isListed = node.problems!().some(({ code }) => String(code) === 'HEARSAY_STORE_UNSAVED')
    ledger.require(
      isListed === (host.diskFault !== undefined),
      'save-reported',
      () =>
        `problems() of ${label} ${isListed ? 'lists a' : 'lists no'} failing save (disk: ${host.diskFault ?? 'healthy'})`,
    )
  }
  check()
  ledger.writes.failDisk(member, fault)
  await ledger.writes.set(member, `item/${label}/disk at ${Math.round(world.now)}`)
  await sleep(world, SAVE_MS)
  check()
  host.repairDisk()
  await sleep(world, SAVE_MS)
  check()
}
