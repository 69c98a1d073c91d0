/** The only randomness that the member table takes from the process. */
import { randomFillSync } from 'node:crypto'

/** Returns random keys for hashing names, so that a peer cannot choose names that collide. */
export const secretKeys = (count: number): Int32Array => randomFillSync(new Int32Array(count))
