/** Helpers shared by the quick and the long tests of the same name. */
import type { PeerNetwork } from './peer-network.ts'

export const HOUR = 3_600_000

/** Returns the bytes sent during a period without writes. */
export async function idleBytes(network: PeerNetwork, durationMs: number): Promise<number> {
  network.passed.length = 0
  await network.system.advance(durationMs)
  return network.bytes()
}

/** Copies one store's full state to another, as a join does. */
export async function join(
  from: ReturnType<PeerNetwork['add']>,
  to: ReturnType<PeerNetwork['add']>,
  network: PeerNetwork,
) {
  to.delegate().mergeRemoteState(from.delegate().localState(true), true, { from: 'x', channel: 'stream' })
  await network.system.settle()
}
