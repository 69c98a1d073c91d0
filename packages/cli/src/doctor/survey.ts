/** Turns the answers of members into the facts that the checks take. */
import { RESTART_GRACE_MS, type Survey, type SurveyedRing } from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import type { UnixMs } from '@hearsay/kv'
import { startedAtMs } from '@hearsay/membership/internal'
import { type RingDesc, RingView } from '@hearsay/ring'
import type { Connection } from '../connection.ts'
import { CommandError, exitCodes } from '../errors.ts'
import { printable } from '../output.ts'
import { ringSettings } from '../ring-settings.ts'
import { wallNow } from '../system.ts'
import { type Crawl, crawl } from './crawl.ts'
import { entriesOf } from './member-state.ts'

/** Seeds whose failure an error message names. */
const MAX_NAMED_SEEDS = 10

/** Asks all members once. Rejects with a {@link CommandError} when none answers. */
export async function takeSurvey(
  connection: Connection,
  expectedRings: readonly string[] = [],
): Promise<{ readonly survey: Survey; readonly crawled: Crawl }> {
  const { seeds, config, options } = connection
  if (seeds.length === 0)
    throw new CommandError('name a member to ask, as HOST:PORT, or pass its file with --config', exitCodes.usage)
  const startMs = wallNow()
  const crawled = await crawl(connection)
  const { views, silences, unaskedCount, unreadableRings } = crawled
  if (views.length === 0) {
    const reasons = silences.slice(0, MAX_NAMED_SEEDS).map(({ address, reason }) => `${address} ${reason}`)
    throw new CommandError(
      printable(
        `no seed answered: ${reasons.join('; ')}. Check the address, and pass the members' --label or --config`,
      ),
    )
  }
  const hasGoMember = views.some(({ members }) =>
    members.some(({ incarnation }) => startedAtMs(incarnation) === undefined),
  )
  const survey: Survey = {
    // Waiting for a member that does not answer must not age the heartbeats that were read before.
    nowMs: startMs,
    label: options.label ?? '',
    hasDskit: hasGoMember && crawled.options.transport === 'tcp',
    views,
    silences,
    unaskedCount,
    rings: [...crawled.rings]
      .map(([key, ring]) => surveyedRing(key, ring, 'memberlist', config, startMs))
      .sort((left, right) => (left.key < right.key ? -1 : 1)),
    expectedRings: [...new Set([...expectedRings])],
    otherStores: new Map(),
    unreadableRings,
  }
  return { survey, crawled }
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
