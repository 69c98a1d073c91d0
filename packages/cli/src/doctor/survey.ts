/** Turns the answers of members into the facts that the checks take. */
import { isIngesterRing, RESTART_GRACE_MS, type Survey, type SurveyedRing } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import type { UnixMs } from '@hearsay/kv'
import { startedAtMs } from '@hearsay/membership/internal'
import { type RingDesc, RingView } from '@hearsay/ring'
import type { Connection } from '../connection.ts'
import { CommandError, exitCodes } from '../errors.ts'
import { printable } from '../output.ts'
import { ringSettings } from '../ring-settings.ts'
import { readStored, type Stored } from '../stored-rings.ts'
import { wallNow } from '../system.ts'
import { type Crawl, crawl } from './crawl.ts'
import { entriesOf } from './member-state.ts'

/** Maximum number of failed seeds listed in an error message. */
const MAX_NAMED_SEEDS = 10

/** A survey, and the answers that it was made from. */
export interface Surveyed {
  readonly survey: Survey
  readonly crawled: Crawl
  readonly stored: Stored
}

/** Asks all members and the configured stores once. Rejects with a {@link CommandError} when there is nothing to judge. */
export async function takeSurvey(connection: Connection, namedRings: readonly string[] = []): Promise<Surveyed> {
  const { seeds, config, options } = connection
  // Waiting for a member that does not answer must not age the heartbeats that were read before.
  const nowMs = wallNow()
  const [crawled, stored] = await Promise.all([crawl(connection), readStored(config)])
  const { views, silences, unaskedCount } = crawled
  if (views.length === 0 && !stored.isConfigured) throw noAnswer(seeds, silences)
  const hasGoMember = views.some(({ members }) =>
    members.some(({ incarnation }) => startedAtMs(incarnation) === undefined),
  )
  const isGossiped = ([key]: readonly [string, unknown]): boolean => stored.blockOf(key) === undefined
  const rings = [...[...crawled.rings].filter(isGossiped), ...stored.rings]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([key, ring]) => surveyedRing(key, ring, stored.blockOf(key)?.store ?? 'memberlist', config, nowMs))
  const expectedRings = [...new Set([...namedRings, ...configuredRings(config)])]
  const otherStores = [...expectedRings, ...crawled.rings.keys(), ...stored.failures.keys()].flatMap((key) => {
    const block = stored.blockOf(key)
    return block ? [[key, block.isMulti ? 'multi' : block.store] as const] : []
  })
  const survey: Survey = {
    nowMs,
    label: options.label ?? '',
    hasDskit: hasGoMember && crawled.options.transport === 'tcp',
    views,
    silences,
    unaskedCount,
    rings,
    expectedRings,
    otherStores: new Map(otherStores),
    unreadableRings: new Map([...[...crawled.unreadableRings].filter(isGossiped), ...stored.failures]),
  }
  return { survey, crawled, stored }
}

function noAnswer(seeds: readonly string[], silences: Survey['silences']): CommandError {
  if (seeds.length === 0)
    return new CommandError(
      'specify a member to query as HOST:PORT, or pass its configuration file with --config',
      exitCodes.usage,
    )
  const reasons = silences.slice(0, MAX_NAMED_SEEDS).map(({ address, reason }) => `${address} ${reason}`)
  return new CommandError(
    printable(`no seed answered: ${reasons.join('; ')}. Check the address, and pass the members' --label or --config`),
  )
}

/** The rings without which the configured servers cannot work. A file may have blocks for other components that do not run. */
function configuredRings({ kvstores = [], values }: Config): readonly string[] {
  const ingesters = kvstores.flatMap(({ keys }) => keys.filter(isIngesterRing))
  const common = kvstores.find(({ place }) => place.startsWith('common.ring.'))
  const inherited = ingesters.length === 0 && common ? [`${common.prefix}ring`] : []
  return [...ingesters, ...inherited, ...(values['ring.key'] ? [values['ring.key']] : [])]
}

function surveyedRing(key: string, ring: RingDesc, store: string, config: Config, nowMs: UnixMs): SurveyedRing {
  const settings = ringSettings(config, key)
  const removedFromZones: string[] = []
  let hasZones = false
  ring.forEach((_, { zone, timestamp, isTombstone }) => {
    if (!isTombstone) hasZones ||= zone !== ''
    else if (nowMs - Number(timestamp) * 1000 < RESTART_GRACE_MS) removedFromZones.push(zone)
  })
  const view = new RingView(ring, nowMs, { ...settings, zoneAwareness: settings.zoneAwareness ?? hasZones })
  return { ...settings, key, store, view, entries: entriesOf(ring), removedFromZones }
}
