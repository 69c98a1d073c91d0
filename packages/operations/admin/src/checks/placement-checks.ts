/** Checks that each ring is in its configured store, and that all members have the same copy. */
import { names } from '../text.ts'
import { baseName, isIngesterRing } from './components.ts'
import type { EntryFacts, Survey, SurveyedRing } from './facts.ts'
import { counted, type Finding, limited } from './findings.ts'
import { ringEmpty } from './ring-checks.ts'
import { SLOW_HEARTBEAT_AGE_MS } from './slow-heartbeats.ts'

/** Time allowed for a change to propagate: two of dskit's push/pull intervals. */
const PROPAGATION_GRACE_MS = 60_000

export const checkPlacement = (survey: Survey): readonly Finding[] => [
  ...checkMissing(survey),
  ...checkStores(survey),
  ...checkPrimary(survey),
  ...survey.rings.filter(({ store }) => store === 'memberlist').flatMap((ring) => checkCopies(survey, ring)),
]

function checkMissing({ views, rings, expectedRings, otherStores, unreadableRings, hasDskit }: Survey): Finding[] {
  const keys = [...rings.map(({ key }) => key), ...unreadableRings.keys()]
  const missing = (ring: string | undefined, summary: string): Finding => ({
    code: 'RING_MISSING',
    severity: 'error',
    ...(ring !== undefined && { ring }),
    summary,
    details: [
      keys.length === 0 ? 'there is no ring at all' : `there ${keys.length === 1 ? 'is' : 'are'} ${names(keys, 10)}`,
    ],
    remedy:
      'Check that its instances are running and use the same kvstore.store and kvstore.prefix as its readers. To check a ring in Consul or etcd, pass their configuration file with --config.',
  })
  const findings = expectedRings.flatMap((key) => {
    const ring = rings.find((each) => each.key === key)
    // Skip ingester rings here, because another check reports them whenever they are empty.
    if (ring) return ring.view.instances.length === 0 && !isIngesterRing(key) ? [ringEmpty(ring)] : []
    return keys.includes(key) ? [] : [missing(key, `${otherStores.get(key) ?? 'memberlist'} has no ring ${key}`)]
  })
  // The partition ring may be in memberlist even if the ingester ring is in another store.
  if (views.length > 0 && unreadableRings.size === 0)
    for (const { key } of rings.filter(({ ingestStorage, partitionRing }) => ingestStorage && !partitionRing))
      findings.push(missing(undefined, `Ingest storage is enabled, but the instances of ${key} have no partition ring`))
  // Distributors write to ingesters, or to the live stores of newer Tempo releases.
  const hasIngesters = keys.some((key) => isIngesterRing(key) || baseName(key) === 'live-store')
  const needsIngesters = keys.length === 0 || keys.some((key) => baseName(key) === 'distributor')
  if (findings.length === 0 && hasDskit && needsIngesters && !hasIngesters)
    findings.push(missing(undefined, 'memberlist has no ingester ring'))
  return findings
}

function checkStores({ nowMs, views, rings, otherStores, unreadableRings }: Survey): Finding[] {
  const unreadable = [...unreadableRings].map(
    ([key, reason]): Finding => ({
      code: 'RING_STORE_UNREADABLE',
      severity: 'error',
      ring: key,
      summary: `${key} cannot be read from ${otherStores.get(key) ?? 'memberlist'}`,
      details: [reason],
      remedy: 'Check the endpoints and credentials in its kvstore block, and that nothing else writes to this key.',
    }),
  )
  const misplaced = [...otherStores].flatMap(([key, store]): Finding[] => {
    // The `multi` store mirrors rings by design, so a second copy is not an error.
    if (store === 'multi') return []
    const ring = rings.find((each) => each.key === key)
    const isInStore = (id: string): boolean =>
      ring?.view.instances.some((each) => each.id === id && each.isHeartbeatHealthy) ?? false
    const isBeating = ({ isRemoved, heartbeatAtMs }: EntryFacts): boolean =>
      !isRemoved && nowMs - heartbeatAtMs <= (ring?.baseTimeoutMs ?? PROPAGATION_GRACE_MS)
    const gossiped = new Set<string>()
    for (const view of views)
      for (const [id, entry] of view.rings?.get(key) ?? []) if (isBeating(entry)) gossiped.add(id)
    const strays = [...gossiped].filter((id) => !isInStore(id))
    if (strays.length === 0) return []
    return [
      {
        code: 'RING_IN_OTHER_STORE',
        severity: 'error',
        ring: key,
        summary: `${key} is configured for ${store}, but ${names(strays)} ${strays.length === 1 ? 'registers' : 'register'} in memberlist`,
        details: [],
        remedy:
          'Use the same kvstore.store for this ring on every component. To migrate a ring without downtime, use the multi store.',
      },
    ]
  })
  return [...unreadable, ...misplaced]
}

function checkPrimary({ assumedPrimary }: Survey): Finding[] {
  if (!assumedPrimary) return []
  return [
    {
      code: 'PRIMARY_STORE_ASSUMED',
      severity: 'note',
      summary: `The runtime configuration cannot be read, so the primary store is inferred from heartbeats: ${names(assumedPrimary.stores)}`,
      details: [assumedPrimary.reason],
      remedy: `If the servers use the other store, this report describes an outdated copy of their rings. ${assumedPrimary.remedy}.`,
    },
  ]
}

/**
 * Compares each member's copy of a ring with the merged copy. Heartbeats always lag, so only differences in health or
 * presence count.
 */
function checkCopies({ nowMs, views }: Survey, ring: SurveyedRing): Finding[] {
  const { key, view, entries, baseTimeoutMs, configured } = ring
  // With slow heartbeats, a copy that missed only the latest one is already a full period old, so allow for that age.
  const staleAfterMs = configured.heartbeatTimeoutMs ?? Math.max(baseTimeoutMs, SLOW_HEARTBEAT_AGE_MS)
  const isSettled = (sinceMs: number): boolean => nowMs - sinceMs > PROPAGATION_GRACE_MS
  const healthy = view.instances.filter(({ isHeartbeatHealthy }) => isHeartbeatHealthy)
  const removed = [...entries].filter(([, { isRemoved, heartbeatAtMs }]) => isRemoved && isSettled(heartbeatAtMs))
  const behind = views.flatMap(({ name, rings }) => {
    if (!rings) return []
    const copy = rings.get(key)
    const lacks = healthy.filter(
      ({ id, registeredAtMs }) => copy?.get(id)?.isRemoved !== false && isSettled(registeredAtMs),
    )
    const outdated = healthy.filter(({ id, heartbeatAtMs }) => {
      const entry = copy?.get(id)
      return (
        entry?.isRemoved === false && entry.heartbeatAtMs < heartbeatAtMs && nowMs - entry.heartbeatAtMs > staleAfterMs
      )
    })
    const kept = removed.filter(([id]) => copy?.get(id)?.isRemoved === false)
    const faults = [
      lacks.length > 0 && `lacks ${names(lacks.map(({ id }) => id))}`,
      outdated.length > 0 && `has stale heartbeats for ${names(outdated.map(({ id }) => id))}`,
      kept.length > 0 && `missed the removal of ${names(kept.map(([id]) => id))}`,
    ].filter(Boolean)
    return faults.length === 0 ? [] : [{ name, line: `${name} ${faults.join('; ')}` }]
  })
  if (behind.length === 0) return []
  return [
    {
      code: 'VIEWS_DIFFER',
      severity: 'error',
      ring: key,
      summary: `${key} is out of date on ${counted(behind.length, 'member')}`,
      members: behind.map(({ name }) => name),
      details: limited(behind.map(({ line }) => line)),
      remedy:
        'Gossip is not reaching these members. Check their network and CPU, and look for dropped messages in their logs. Do not forget instances that other members see as healthy.',
    },
  ]
}
