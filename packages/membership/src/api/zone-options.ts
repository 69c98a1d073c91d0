/** Validates and encodes a node's `zoneAwareRouting` option. */
import { type Check, type Checks, checkOptions, must } from '@hearsay/runtime/internal'
import { isZone, MAX_ZONE_BYTES, ZoneRole } from '../dissemination/zone-routing.ts'

interface ZoneOptions {
  readonly zone: string
  readonly role?: 'member' | 'bridge' | undefined
}

const zoneChecks: Checks<ZoneOptions> = {
  zone: must(`a name of 1 to ${MAX_ZONE_BYTES} bytes`, (value) => typeof value === 'string' && isZone(value)),
  role: (problems, value, path) => problems.choice(value, path, ['member', 'bridge']),
}

/** Validates `zoneAwareRouting`. The zone is required and must not be empty. */
export const checkZone: Check = (problems, value, path) =>
  checkOptions(problems, typeof value === 'object' && value !== null ? { zone: '', ...value } : value, zoneChecks, path)

/** Returns the zone name and dskit's numeric code for the role. */
export const zonePlace = ({ zone, role = 'member' }: ZoneOptions): { zone: string; role: number } => ({
  zone,
  role: ZoneRole[role],
})
