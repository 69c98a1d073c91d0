/**
 * What a member advertises of itself, as flags in its highest delegate protocol version. Every member learns that byte
 * with the member's address, also through Go members, which only require that it is not too low.
 */

/** Far from the versions of other programs. */
const BASE = 0x60

const FLAGS = {
  /** Its store is saved in a `DataDir`. */
  savesStore: 0x01,
  /** Its rings know moves of several instances, and copies that skip what their target has. */
  movesTogether: 0x02,
  /** Its rings take the status of members in place of paused heartbeats. */
  impliesHeartbeats: 0x08,
} as const

export type Capability = keyof typeof FLAGS

/** Returns the version that advertises these capabilities, which is memberlist's default if there are none. */
export const advertisedVersion = (capabilities: readonly Capability[]): number =>
  capabilities.reduce((version, name) => version | BASE | FLAGS[name], 0)

export function advertises(
  member: { readonly versions?: { readonly delegateMax: number } | null | undefined } | undefined,
  capability: Capability,
): boolean {
  const version = member?.versions?.delegateMax ?? 0
  return (version & 0xf0) === BASE && (version & FLAGS[capability]) !== 0
}
