/**
 * Prevents an instance with a default id from taking over another program's entry. Go servers also default to the host
 * name.
 */
import { RingError } from '../errors.ts'
import { isOfHearsay } from '../instances/marks.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import type { RingOptions } from '../options/ring-options.ts'

/**
 * Returns the error for a join that would take over another program's entry, or `undefined` if the join may proceed.
 */
export function defaultIdConflict(
  options: RingOptions,
  ring: RingDesc,
  savedTokens: Uint32Array,
): RingError | undefined {
  const { key, instance, deaths } = options
  const entry = ring.get(instance.id)
  if (entry === undefined || entry.isTombstone || !options.sharesRing?.()) return undefined
  const saved = new Set(savedTokens)
  const isOwn =
    entry.addr === instance.address ||
    isOfHearsay(instance.id, entry, deaths?.marks) ||
    entry.tokens.some((token) => saved.has(token))
  if (isOwn) return undefined
  return new RingError(
    'INSTANCE_ID_TAKEN',
    `the default instance id ${instance.id} belongs to the instance at ${entry.addr} in ${key}, which may be another program's. Set instanceId (-ring.instance-id) to an unused id, or to ${instance.id} to take that entry over`,
  )
}
