/** The final attempt to find a peer, by a member that is about to leave. */
import { MAX_REJOIN_SEEDS } from '../joining/missing-seeds.ts'

/** Contacts each address once, as soon as its lookup ends. Resolves when one has been joined, or all have failed. */
export function joinAny(
  lookups: readonly Promise<readonly string[]>[],
  contact: (address: string) => Promise<{ readonly ok: boolean }>,
): Promise<void> {
  const contacted = new Set<string>()
  return new Promise((resolve) => {
    const tryAddress = async (address: string): Promise<void> => {
      if (contacted.has(address) || contacted.size >= MAX_REJOIN_SEEDS) return
      contacted.add(address)
      if ((await contact(address)).ok) resolve()
    }
    const attempts = lookups.map(async (lookup) => Promise.allSettled((await lookup).map(tryAddress)))
    void Promise.allSettled(attempts).then(() => resolve())
  })
}
