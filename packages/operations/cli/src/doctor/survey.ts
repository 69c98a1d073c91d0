/** Converts the members' responses to the input of the checks. */
import { isIngesterRing, liveMembersOf, type Survey } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import { runsHearsay } from '@hearsay/membership/internal'
import type { MoveStatus, PartitionRingDesc } from '@hearsay/ring'
import type { Connection } from '../connection.ts'
import { CommandError, exitCodes } from '../errors.ts'
import { printable } from '../output.ts'
import { evaluateRings, overriddenRings } from '../ring-settings.ts'
import { readStored, ringsInUse, type Stored } from '../stored-rings.ts'
import { wallNow } from '../system.ts'
import { type Crawl, crawl } from './crawl.ts'
import { entriesOf } from './member-state.ts'

/** Maximum number of failed seeds listed in an error message. */
const MAX_NAMED_SEEDS = 10

/** A survey, and the responses that it was built from. */
export interface Surveyed {
  readonly survey: Survey
  readonly crawled: Crawl
  readonly stored: Stored
  readonly partitionRings: ReadonlyMap<string, PartitionRingDesc>
}

/**
 * Queries all members and the configured stores once. Rejects with a {@link CommandError} if there is no data to check.
 */
export async function takeSurvey(connection: Connection, namedRings: readonly string[] = []): Promise<Surveyed> {
  const { seeds, config, options } = connection
  // Take the time first, so that waiting for an unresponsive member does not make the heartbeats that were already read
  // look older.
  const nowMs = wallNow()
  const crawling = crawl(connection)
  const gossiped = crawling.then(({ views, rings }) => (views.length > 0 ? rings : undefined))
  const [crawled, stored] = await Promise.all([crawling, readStored(config, gossiped)])
  const { views, silences, unaskedCount } = crawled
  if (views.length === 0 && !stored.isConfigured) throw noAnswer(seeds, silences)
  const hasGoMember = views.some(({ members }) => members.some(({ incarnation }) => !runsHearsay(incarnation)))
  const isGossiped = ([key]: readonly [string, unknown]): boolean => stored.blockOf(key) === undefined
  const found = ringsInUse(stored, crawled.rings)
  // Mimir configures its partition ring separately, so it may be in memberlist even if another store's prefix covers
  // its key.
  const partitionRings = new Map([...crawled.partitionRings, ...stored.partitionRings])
  const liveMembers = liveMembersOf(crawled)
  const members = [...liveMembers, ...(views[0]?.members ?? [])]
  const state = { rings: found, storedRings: stored.rings, partitionRings, members, liveMembers, nowMs }
  const rings = evaluateRings(state, config, connection.overrides).map((ring) => ({
    ...ring,
    store: stored.blockOf(ring.key)?.store ?? 'memberlist',
    entries: entriesOf(found.get(ring.key)!),
    moves: movesIn(views, ring.key),
  }))
  const expectedRings = [
    ...new Set([...namedRings, ...overriddenRings(connection.overrides), ...configuredRings(config)]),
  ]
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
    areSeedsUnused: views.length === 0 && connection.areSeedsOptional,
    unaskedCount,
    rings,
    expectedRings,
    otherStores: new Map(otherStores),
    unreadableRings: new Map([...[...crawled.unreadableRings].filter(isGossiped), ...stored.failures]),
    assumedPrimary: stored.assumedPrimary,
  }
  return { survey, crawled, stored, partitionRings }
}

/**
 * Returns the status of a ring's moves. Only the member that runs a move knows its progress, and a member without data
 * may not know the unavailable instances or the copies yet. Each member knows which of its own instances are behind.
 */
function movesIn(views: Survey['views'], key: string): MoveStatus | undefined {
  const reports = views.flatMap(({ moves }) => moves?.get(key) ?? [])
  const status =
    reports.find(({ move }) => move?.progress) ??
    reports.find(({ unavailable }) => unavailable.length > 0) ??
    reports[0]
  if (!status) return undefined
  const behind = new Set(reports.flatMap((report) => report.behind)).difference(new Set(status.unavailable))
  const { copies } = [status, ...reports].find((report) => report.copies.most > 0) ?? status
  return { ...status, behind: [...behind].sort(), copies }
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

/**
 * Returns the keys of the rings that the configured servers require. Other blocks in a file may belong to unused
 * components.
 */
function configuredRings({ kvstores = [], values }: Config): readonly string[] {
  const ingesters = kvstores.flatMap(({ keys }) => keys.filter(isIngesterRing))
  const common = kvstores.find(({ place }) => place.startsWith('common.ring.'))
  const inherited = ingesters.length === 0 && common ? [`${common.prefix}ring`] : []
  return [...ingesters, ...inherited, ...(values['ring.key'] ? [values['ring.key']] : [])]
}
