/** Fully connected sites that choose partners with the production peer selection. */
import { PeerColumns, pickPeers } from './inside.ts'

/** Chooses a partner for a site, uniformly among the other sites. */
export type Choice = (site: number) => number

/** Creates `count` live sites. Returns a function that builds their partner selection from a random source. */
export function makeSites(count: number): (random: () => number) => Choice {
  const record = (index: number) => ({
    name: `site-${index}`,
    address: new Uint8Array([10, 0, index >> 8, index & 255]),
    port: 7946,
    meta: new Uint8Array(0),
    versions: null,
    incarnation: 1,
    evidence: 1,
    status: 'alive' as const,
    statusSinceMs: 0,
  })
  const table = new PeerColumns(record(0))
  for (let index = 1; index < count; index++) table.add(record(index))
  return (random) => (site) => pickPeers(table, 1, (index) => index !== site, random)[0]!
}
