/**
 * After an allowed difference, finds a message that brings both members to the same state, so that the comparison can
 * continue.
 */
import { sameIp } from './addresses.ts'
import type { Both, View } from './compare.ts'
import { USUAL_VERSIONS } from './generate.ts'
import { hexOf } from './hex.ts'
import type { MemberSettings } from './observation.ts'
import type { Message } from './steps.ts'

/** Highest incarnation that a reconciling message can still supersede. */
const LAST_INCARNATION = 2 ** 32 - 4

/** Returns a message that makes the two records of `name` equal, or `undefined` if there is none. */
export function reconciliation(
  name: string,
  { go, ours }: Both<View>,
  highest: number,
  settings: MemberSettings,
): Message | undefined {
  const left = go.get(name)
  const right = ours.get(name)
  const incarnation = Math.max(highest, left?.incarnation ?? 0, right?.incarnation ?? 0)
  if (incarnation > LAST_INCARNATION) return undefined
  if (name === settings.name) {
    // Live members both refute with the same incarnation. A member that has left does not refute.
    const isAlive = left?.state === 0 && right?.state === 0
    return isAlive ? { kind: 'suspect', node: name, incarnation, by: 'stranger' } : undefined
  }
  const known = left ?? right
  if (!known?.address || name === settings.refuseAlive) return undefined
  if (right && (!sameIp(known.address, right.address) || known.port !== right.port)) return undefined
  const { address, port } = known
  return {
    kind: 'alive',
    node: name,
    incarnation: incarnation + 1,
    address: hexOf(address),
    port,
    versions: USUAL_VERSIONS,
  }
}
