/**
 * The dskit-compatible `/rings/{key}` route for rings and partition rings: JSON with dskit's field names, and an HTML
 * page with forms.
 */
import type { InstanceView, MoveStatus, OwnershipShare, PartitionRingView } from '@hearsay/ring'
import type { AdminNode, AdminRingView } from '../admin-node.ts'
import { type PartitionJson, partitionRingJson, partitionViewOf } from '../api/partition-rings.ts'
import { type ForgetLog, forgetInstance, moveStatusOf, ringOf } from '../api/rings.ts'
import type { ServerFacts } from '../checks/facts.ts'
import { arrayText, jsonResponse, objectText } from '../http/json-text.ts'
import { assertKnownInForm } from '../http/parameters.ts'
import { ProblemError } from '../http/requests.ts'
import { describeMoves } from '../move-text.ts'
import { skippedIn } from '../overview/ring-picture.ts'
import { ACTIONS, type Html, html, page, table } from '../page/html.ts'
import { partitionTokensText } from '../text.ts'

/**
 * Responds with a ring or partition ring, as JSON or HTML. Throws a {@link ProblemError} if the key does not hold a
 * ring.
 */
export async function ringStatus(
  node: AdminNode,
  key: string,
  asJson: boolean,
  servers?: ServerFacts,
): Promise<Response> {
  const partitionView = partitionViewOf(node, key)
  if (partitionView) return asJson ? partitionStatus(key, partitionView) : partitionPage(node, key, partitionView)
  const { view } = ringOf(node, key, servers)
  const handover = await moveStatusOf(node, key, view)
  if (!asJson) return ringPage(node, key, view, handover)
  const { instances, wallNow } = view
  const shards = instances.length === 0 ? ['null'] : arrayText(instances, shardJson)
  return jsonResponse(objectText({ now: new Date(wallNow).toISOString(), ...(handover && { handover }) }, { shards }))
}

/**
 * Handles a form submitted from a ring or partition ring page. Throws a {@link ProblemError} if the change is rejected.
 */
export async function ringAction(
  node: AdminNode,
  key: string,
  form: URLSearchParams,
  log: ForgetLog,
): Promise<Response> {
  await (partitionViewOf(node, key) ? changePartition(node, key, form) : forget(node, key, form, log))
  return new Response(null, { status: 302, headers: { location: '#' } })
}

/** Renders the ring page, with a Forget button for each instance. */
function ringPage(node: AdminNode, key: string, view: AdminRingView, handover: MoveStatus | undefined): Response {
  const shares = view.ownership()
  const skipped = skippedIn(view)
  const served = view.without(skipped).ownership()
  // With `handover`, an instance keeps its keys until it is forgotten, even if its entry is gone.
  const listed = new Set(view.instances.map(({ id }) => id))
  const unlisted = handover?.unavailable.filter((id) => !listed.has(id)) ?? []
  return page({
    title: `ring ${key}: ${node.name}`,
    root: '../',
    body: html`<main>
<h1>Ring ${key}</h1>
<p>Current time: ${new Date(view.wallNow).toISOString()}</p>
${handover ? movesSection(handover) : ''}${table(
  'Instances',
  ['Instance', 'State', 'Last heartbeat', 'Tokens', 'Ownership', 'Serves', ACTIONS],
  [
    ...view.instances.map((instance) =>
      row(instance, shares.get(instance.id), skipped.has(instance.id) ? undefined : served.get(instance.id)),
    ),
    ...unlisted.map((id) => [
      id,
      html`NO ENTRY${note('keys are still assigned to it')}`,
      '–',
      '–',
      '–',
      'none',
      forgetForm(id),
    ]),
  ],
  [3, 4, 5],
)}
<p>Ownership is the share of the keys that an instance's tokens cover. Serves is the share that lookups route to it, as on the live page: they skip instances that are unhealthy or not ACTIVE. Both are relative to the instance's zone.</p>
</main>`,
  })
}

const movesSection = (status: MoveStatus): Html => html`<ul aria-label="Moves of data">
${describeMoves(status).map((sentence) => html`<li>${sentence}</li>\n`)}</ul>
<p>Forget first copies the keys of the instance to others, and responds when that has finished.</p>
`

/**
 * Handles the Forget form, which sends `force=false`, plus `force=true` if its checkbox is ticked. A request without
 * `force` removes any instance, as on dskit's page. The page of a blocked move adds `acceptLoss=true`.
 */
async function forget(node: AdminNode, key: string, form: URLSearchParams, log: ForgetLog): Promise<void> {
  const id = form.get('forget')
  if (!id) throw new ProblemError('request-invalid', 'POST needs the form value forget=ID')
  const force =
    !form.has('force') ||
    form
      .getAll('force')
      .map((text) => booleanOf('force', text))
      .includes(true)
  form.delete('force')
  assertKnownInForm(form, ['forget', 'force', 'acceptLoss'])
  const acceptLoss = form.has('acceptLoss') && booleanOf('acceptLoss', form.get('acceptLoss'))
  await forgetInstance(node, key, { instance: id, force, acceptLoss }, log, 'select "even if running"').catch(
    (error: unknown) => {
      // A double click or a second tab repeats the form. The instance is gone, as requested.
      if (!(error instanceof ProblemError && error.kind === 'instance-unknown')) throw error
    },
  )
}

function booleanOf(name: string, text: string | null): boolean {
  if (text !== 'true' && text !== 'false') throw new ProblemError('request-invalid', `${name} must be true or false`)
  return text === 'true'
}

const percent = (share = 0): string => `${Number((share * 100).toPrecision(3))}%`

const row = (instance: InstanceView, owned: OwnershipShare | undefined, served: OwnershipShare | undefined) => {
  const { id, zone, state, address, registered_timestamp, read_only, read_only_updated_timestamp, timestamp } =
    shardFields(instance)
  const readOnlyChange = instance.readOnlyUpdatedAtMs === 0 ? '' : html` since ${time(read_only_updated_timestamp)}`
  return [
    html`${id}${note(zone === '' ? address : `${address}, zone ${zone}`)}`,
    html`${state}${read_only || readOnlyChange ? note(html`${read_only ? 'read-only' : 'writable'}${readOnlyChange}`) : ''}`,
    html`${time(timestamp)}${instance.registeredAtMs === 0 ? '' : note(html`registered ${time(registered_timestamp)}`)}`,
    instance.tokens.length,
    percent(owned?.zone),
    served ? percent(served.zone) : 'none',
    forgetForm(id),
  ]
}

const note = (text: string | Html): Html => html` <small>${text}</small>`

const time = (text: string): Html => html`<time>${text}</time>`

const forgetForm = (id: string): Html =>
  html`<form method="post"><input type="hidden" name="force" value="false"><button name="forget" value="${id}">Forget</button> <label><input type="checkbox" name="force" value="true"> even if running</label></form>`

/** Converts an instance to the JSON form of dskit's ring page. */
function shardJson(instance: InstanceView) {
  const { tokens } = instance
  const versions = Object.fromEntries(Array.from(instance.versions, ([name, number]) => [String(name), Number(number)]))
  return {
    ...shardFields(instance),
    tokens: tokens.length === 0 ? null : [...tokens],
    ...(instance.versions.size === 0 ? {} : { versions }),
  }
}

/** The fields that the page and its JSON form share. */
function shardFields(instance: InstanceView) {
  const { id, state, address, heartbeatAtMs, registeredAtMs, isReadOnly, readOnlyUpdatedAtMs, zone } = instance
  return {
    id,
    state: instance.isHeartbeatHealthy ? state : 'UNHEALTHY',
    address,
    timestamp: rfc3339(heartbeatAtMs),
    registered_timestamp: registeredAtMs === 0 ? UNKNOWN_TIME : rfc3339(registeredAtMs),
    read_only: isReadOnly,
    read_only_updated_timestamp: readOnlyUpdatedAtMs === 0 ? UNKNOWN_TIME : rfc3339(readOnlyUpdatedAtMs),
    zone,
  }
}

/** The state transition that the page offers for a partition, by its current state. */
const offered: Readonly<Record<string, string>> = { Pending: 'Active', Active: 'Inactive', Inactive: 'Active' }

/** Responds with the JSON form of dskit's partition ring page. A corrupted partition has owners but does not exist. */
function partitionStatus(key: string, view: PartitionRingView): Promise<Response> {
  const partitions = arrayText(partitionRingJson(key, view).partitions, ({ id, locked, owners, tokenScheme }) => {
    const partition = view.partition(id)
    return {
      id,
      corrupted: partition === undefined,
      state: partition?.stateNumber ?? 0,
      state_timestamp: partition ? rfc3339(partition.stateChangedAtMs) : UNKNOWN_TIME,
      state_change_locked: locked,
      owner_ids: owners,
      token_scheme: tokenScheme,
      tokens: partition ? [...partition.tokens] : null,
    }
  })
  return jsonResponse(objectText({}, { partitions }))
}

/** Renders the partition ring page. */
function partitionPage(node: AdminNode, key: string, view: PartitionRingView): Response {
  return page({
    title: `partition ring ${key}: ${node.name}`,
    root: '../',
    body: html`<main>
<h1>Partition ring ${key}</h1>
${table(
  'Partitions',
  ['Partition ID', 'State', 'State updated at', 'State change', 'Owners', 'Tokens', 'Receives', ACTIONS],
  partitionRingJson(key, view).partitions.map((each) => [
    each.id,
    each.state,
    each.state === 'Missing' ? '' : time(rfc3339(each.stateTimestamp * 1000)),
    each.locked ? 'locked' : '',
    each.owners.join(', '),
    partitionTokensText(each),
    each.ownership > 0 ? percent(each.ownership) : 'none',
    actions(each),
  ]),
  [0, 5, 6],
)}
<p>Receives is the share of the keys that are written to a partition. Only Active partitions receive any.</p>
</main>`,
  })
}

async function changePartition(node: AdminNode, key: string, form: URLSearchParams): Promise<void> {
  assertKnownInForm(form, ['action', 'partition_id', 'partition_state', 'locked'])
  const { editor } = node.partitionRing!(key)
  const id = Number(/^-?\d+$/.test(form.get('partition_id') ?? '') ? form.get('partition_id') : Number.NaN)
  if (Number.isNaN(id)) throw new ProblemError('request-invalid', 'partition_id must be a whole number')
  try {
    switch (form.get('action')) {
      case 'change_state':
        await editor.changeState(id, wantedState(form))
        break
      case 'change_state_and_lock':
        await editor.changeState(id, wantedState(form))
        await editor.setStateChangeLock(id, true)
        break
      case 'state_change_lock':
        await editor.setStateChangeLock(id, booleanOf('locked', form.get('locked')))
        break
      default:
        throw new ProblemError(
          'request-invalid',
          'action must be change_state, change_state_and_lock or state_change_lock',
        )
    }
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: unknown }
    if (typeof code === 'string' && code.startsWith('PARTITION_')) throw new ProblemError('partition-refused', message)
    throw error
  }
}

function wantedState(form: URLSearchParams): 'Pending' | 'Active' | 'Inactive' {
  const name = (form.get('partition_state') ?? '').replace(/^Partition/, '')
  if (name === 'Pending' || name === 'Active' || name === 'Inactive') return name
  throw new ProblemError(
    'request-invalid',
    'partition_state must be PartitionPending, PartitionActive or PartitionInactive',
  )
}

function actions({ id, state, locked }: PartitionJson): Html {
  const next = offered[state]
  if (state === 'Missing') return html``
  const lock = html`<form method="post"><input type="hidden" name="action" value="state_change_lock"><input type="hidden" name="locked" value="${String(!locked)}"><button name="partition_id" value="${id}">${locked ? 'Unlock' : 'Lock'}</button></form>`
  if (next === undefined || locked) return lock
  return html`<form method="post"><input type="hidden" name="action" value="change_state"><input type="hidden" name="partition_state" value="Partition${next}"><button name="partition_id" value="${id}">Make ${next}</button></form>${lock}`
}

/** Go's zero time, which represents an unknown time. */
export const UNKNOWN_TIME = '0001-01-01T00:00:00Z'

/** The latest time that a `Date` can represent. Ring entries may contain larger numbers. */
const LAST_MS = 8.64e15

/** Formats Unix milliseconds as RFC 3339 in UTC, omitting a zero fraction. */
const rfc3339 = (ms: number): string =>
  new Date(Math.min(Math.max(ms, -LAST_MS), LAST_MS)).toISOString().replace('.000Z', 'Z')
