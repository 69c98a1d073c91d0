/** `hearsay forget RING INSTANCE`: removes an instance from a ring, as the Forget button of dskit's ring page does. */
import {
  hasHandover,
  liveMembersOf,
  type RingFacts,
  type RingJson,
  type Survey,
  whyNotForgettable,
} from '@hearsay/admin/internal'
import { type FetchOptions, fetchStateAt } from '@hearsay/discovery/internal'
import { asUnixMs, type UnixMs } from '@hearsay/kv'
import { encodeFullState, encodePair } from '@hearsay/kv/internal'
import { type InstanceDesc, RingDesc, ringDesc } from '@hearsay/ring'
import { removalDate, tombstone } from '@hearsay/ring/internal'
import { type KvstoreSettings, openRingStore } from '@hearsay/ring-stores'
import { type Client, RefusedError } from '../client.ts'
import type { Connection } from '../connection.ts'
import { CommandError, exitCodes } from '../errors.ts'
import { jsonLine, printable, type View } from '../output.ts'
import { assertPrimaryKnown, describeStoreError } from '../stored-rings.ts'
import { sleep, wallNow } from '../system.ts'
import { type Crawl, forEachConcurrently } from './crawl.ts'
import { forgetAsMember } from './forget-as-member.ts'
import { type ForgetRequest, moveBlocked } from './forget-request.ts'
import { ringsIn } from './member-state.ts'
import { takeSurvey } from './survey.ts'

/**
 * Maximum number of attempts to confirm a removal. A member responds before it merges, so only a later response can
 * confirm it.
 */
const MAX_ATTEMPTS = 4
const RETRY_DELAY_MS = 200

export const forgottenText = ({ ring, instance }: ForgetRequest, view: View): string =>
  view.json
    ? jsonLine({ ring, instance, forgotten: true })
    : `${printable(instance)}: removed from ${printable(ring)}\n`

export async function forgetThroughDaemon(
  client: Client,
  { ring, instance, force, acceptLoss }: ForgetRequest,
): Promise<void> {
  const path = `/api/v1/rings/${encodeURIComponent(ring)}`
  const { handover } = await client.json<RingJson>(path)
  // A move may take any time, so its request has no timeout. The daemon ends a move that makes no progress.
  const options = handover
    ? { body: JSON.stringify({ instance, force, acceptLoss }), signal: new AbortController().signal }
    : { body: JSON.stringify({ instance, force }) }
  await client.request(`${path}/forget`, { method: 'POST', ...options }).catch((error: unknown) => {
    throw error instanceof RefusedError && error.kind === 'move-blocked' ? moveBlocked(error.message) : error
  })
}

/**
 * Removes an instance without a daemon. Queries all members first, because an instance that is unhealthy for one may be
 * healthy for the others. Rejects with a {@link CommandError}.
 */
export async function forget(connection: Connection, request: ForgetRequest): Promise<void> {
  const { survey, crawled, stored } = await takeSurvey(connection)
  assertPrimaryKnown(stored)
  const { view } = forgettableRing(survey, request)
  if (hasHandover(view)) return forgetAsMember(connection, crawled, request)
  const block = stored.blockOf(request.ring)
  const entry = (block ? stored : crawled).rings.get(request.ring)!.get(request.instance)!
  await (block ? removeFromStore(block, request, entry) : removeFromMembers(survey, crawled, request, entry))
}

async function removeFromMembers(
  survey: Survey,
  { rings, options }: Crawl,
  request: ForgetRequest,
  entry: InstanceDesc,
): Promise<void> {
  const date = removalDate(entry, rings.values(), wallNow())
  const isKept = await spreadTombstone(survey, options, request, entry, date)
  // If every member dropped the backdated tombstone as expired, retry with the current time of this machine.
  if (!isKept && date < wallNow()) await spreadTombstone(survey, options, request, entry, wallNow())
}

/**
 * Removes an instance from etcd or Consul. With `multi`, the next heartbeat of any instance mirrors this to the
 * secondary store.
 */
async function removeFromStore(
  block: KvstoreSettings,
  { ring: key, instance: id, force }: ForgetRequest,
  judged: InstanceDesc,
): Promise<void> {
  const store = openRingStore(block, { logger: false })
  let hasReturned = false
  try {
    await store.update(key, ringDesc, (ring) => {
      hasReturned = !force && (ring.get(id)?.timestamp ?? 0) > judged.timestamp
      return hasReturned ? ring : ring.with([[id, undefined]])
    })
  } catch (error) {
    throw new CommandError(printable(`${key} cannot be changed in ${block.store}: ${describeStoreError(error)}`))
  } finally {
    store.close()
  }
  if (hasReturned)
    throw new CommandError(printable(`${id} has just sent a heartbeat, so it was not removed`), exitCodes.conflict)
}

/** Returns the instance's ring. Throws a {@link CommandError} if the instance is unknown, or seems to be running. */
function forgettableRing(survey: Survey, { ring: key, instance: id, force }: ForgetRequest): RingFacts {
  const refusal = (message: string, status: number): CommandError => new CommandError(printable(message), status)
  const unreadable = survey.unreadableRings.get(key)
  if (unreadable !== undefined) throw refusal(`${key} cannot be read: ${unreadable}`, exitCodes.failed)
  const ring = survey.rings.find((each) => each.key === key)
  if (!ring) throw refusal(`there is no ring ${key}; hearsay observe lists the rings`, exitCodes.notFound)
  const instance = ring.view.instances.find((each) => each.id === id)
  // With `handover`, an instance can have keys although its entry is gone.
  if (!instance && ring.moves?.unavailable.includes(id)) return ring
  if (!instance) throw refusal(`${key} has no instance ${id}; hearsay observe lists the instances`, exitCodes.notFound)
  const reason = force ? undefined : whyNotForgettable(ring, instance, liveMembersOf(survey))
  if (reason !== undefined) throw refusal(`${reason}, or pass --force`, exitCodes.conflict)
  return ring
}

/**
 * Sends the tombstone, and nothing else, to the members that hold the entry. Gossip brings it to those that cannot be
 * reached from here. Returns whether any member keeps it: an expired tombstone removes the entry, but is neither stored
 * nor forwarded.
 */
async function spreadTombstone(
  { views }: Survey,
  options: FetchOptions,
  { ring: key, instance: id }: ForgetRequest,
  entry: InstanceDesc,
  date: UnixMs,
): Promise<boolean> {
  const value = ringDesc.encode(RingDesc.of([[id, tombstone(entry, date)]]))
  const userState = encodeFullState([
    encodePair({ key, value, codecId: ringDesc.codecId, deleted: false, updateTimeMs: asUnixMs(0) }),
  ])
  const pending = new Map(
    views.filter(({ rings }) => rings?.get(key)?.get(id)?.isRemoved === false).map((view) => [view, '']),
  )
  let isKept = false
  for (let attempt = 0; attempt < MAX_ATTEMPTS && pending.size > 0; attempt++) {
    await sleep(attempt * RETRY_DELAY_MS)
    await forEachConcurrently([...pending.keys()], async (view) => {
      const request = { ...options, userState, ...(view.lacksLabel && { label: '' }) }
      const answer = await fetchStateAt(view.address, request, new AbortController().signal)
      const ring = answer.ok ? ringsIn(answer.state, new Map())?.get(key) : undefined
      isKept ||= ring instanceof RingDesc && ring.get(id)?.isTombstone === true
      if (ring instanceof RingDesc && ring.get(id)?.isTombstone !== false) pending.delete(view)
      else pending.set(view, `${view.name} ${answer.ok ? 'still has it' : answer.reason}`)
    })
  }
  const [reason] = pending.values()
  if (reason !== undefined)
    throw new CommandError(
      printable(
        `the removal of ${id} is not confirmed by ${pending.size} of the members: ${reason}. Stop the instance if it is running, then retry`,
      ),
    )
  return isKept
}
