/** Members that are composed from the individual packages, on virtual time. */
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist, type MemberlistInit } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { MemberRings } from '@hearsay/ring'
import { codeLogger } from './loggers.ts'
import type { Simulation } from './simulation.ts'

/** Creates all parts of a member, on the host with its name, without starting it. */
export function composed(simulation: Simulation, name: string, options: Partial<MemberlistInit> = {}) {
  const process = simulation.hosts.named(name).spawn()
  const { system } = process.options
  const warnings: string[] = []
  const logger = codeLogger(warnings)
  const memberlist = new Memberlist({ name, logger, ...process.options, ...options })
  const messaging = new Messaging(memberlist)
  const store = new KvStore({ system, logger })
  const replication = replicate(store, { memberlist, messaging })
  const rings = new MemberRings({ memberlist, store, messaging, system, logger })
  return { memberlist, messaging, store, replication, rings, process, warnings }
}

export type Composed = ReturnType<typeof composed>

/** Creates a member, and advances time until it has started. */
export async function startComposed(
  simulation: Simulation,
  name: string,
  join: readonly string[],
  options?: Partial<MemberlistInit>,
): Promise<Composed> {
  const member = composed(simulation, name, options)
  await simulation.finish(member.memberlist.start({ join }))
  return member
}
