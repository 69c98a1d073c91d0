/**
 * The dskit-compatible `/memberlist` route: JSON with dskit's field names, an HTML page, and views of single values.
 */
import type { AnyValueType, KvEntryInfo, KvMessage } from '@hearsay/kv'
import type { Member } from '@hearsay/membership'
import type { AdminNode } from '../admin-node.ts'
import { ALL_KEYS, entriesInSteps, type KeyRange } from '../api/key-list.ts'
import { sortedByName, splitAddress } from '../api/members.ts'
import { valueText } from '../api/value-text.ts'
import { type JsonText, jsonResponse, membersText, objectText } from '../http/json-text.ts'
import { ProblemError } from '../http/requests.ts'
import { inSteps } from '../pace.ts'
import { type Html, html, page, table } from '../page/html.ts'
import { UNKNOWN_TIME } from './rings.ts'

/** Maximum number of keys on one HTML page of `/memberlist`. */
export const MAX_KEYS_ON_PAGE = 500

/**
 * memberlist's numeric member states. dskit reports 0 for every member, whereas this route reports the actual state.
 */
const stateNumbers = { alive: 0, suspect: 1, dead: 2, left: 3 } as const

/**
 * Returns the alive and suspect members, and the store's keys without values. Sizes are those of the cached encodings.
 */
export function memberlistJson(node: AdminNode, wallNowMs: number): Promise<Response> {
  return jsonResponse(memberlistText(node, wallNowMs))
}

function* memberlistText(node: AdminNode, wallNowMs: number): JsonText {
  const entries = yield* firstEntries(node, ALL_KEYS, Number.POSITIVE_INFINITY)
  const fields = {
    Now: new Date(wallNowMs).toISOString(),
    Memberlist: {},
    SortedMembers: sortedByName(node.members())
      .filter(({ status }) => status === 'alive' || status === 'suspect')
      .map(memberJson),
  }
  const closing = {
    TotalStoreSize: entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    MessageHistoryBufferBytes: node.kv.history.maxBytes,
    SentMessages: node.kv.history.messages.sent.map(messageJson),
    ReceivedMessages: node.kv.history.messages.received.map(messageJson),
    ZoneAwareRouting: zoneJson(node),
  }
  yield* objectText(fields, {
    Store: membersText(entries, (entry) => [entry.key, [JSON.stringify(storeJson(entry))]]),
    StoreSizes: membersText(entries, ({ key, sizeBytes }) => [key, [String(sizeBytes)]]),
    // The fields are in dskit's order.
    ...Object.fromEntries(Object.entries(closing).map(([name, value]) => [name, [JSON.stringify(value)]])),
  })
}

function* firstEntries({ kv }: AdminNode, range: KeyRange, limit: number): Generator<string, KvEntryInfo[]> {
  const entries: KvEntryInfo[] = []
  for (const entry of entriesInSteps(kv, range)) {
    if (entry && entries.push(entry) >= limit) break
    yield ''
  }
  return entries
}

const storeJson = ({ version, codecId, deleted, deletedAt }: KvEntryInfo) => ({
  Version: version,
  CodecID: codecId,
  Deleted: deleted,
  UpdateTime: deletedAt === undefined ? UNKNOWN_TIME : new Date(deletedAt).toISOString(),
})

function zoneJson(node: AdminNode) {
  const { zoneRouting } = node.metrics()
  return { Enabled: zoneRouting !== undefined, Zone: zoneRouting?.zone ?? '', Role: zoneRouting?.role ?? '' }
}

/** Converts a message from the history to dskit's JSON. As in Go, empty fields of its pair are omitted. */
function messageJson({ id, at, sizeBytes, pair, version, names }: KvMessage) {
  const { key, value, codecId, deleted, updateTimeMs } = pair
  return {
    ID: id,
    Time: new Date(at).toISOString(),
    Size: sizeBytes,
    Pair: {
      ...(key === '' ? {} : { key }),
      ...(value.length === 0 ? {} : { value: value.toBase64() }),
      ...(codecId === '' ? {} : { codec: codecId }),
      ...(deleted ? { deleted } : {}),
      ...(updateTimeMs === 0 ? {} : { update_time_millis: updateTimeMs }),
    },
    Version: version,
    Changes: names,
  }
}

function memberJson(member: Member) {
  const { host, port } = splitAddress(member.address)
  return {
    Name: member.name,
    Addr: host,
    Port: port,
    Meta: member.meta.length === 0 ? null : member.meta.toBase64(),
    State: stateNumbers[member.status],
    PMin: member.versions?.protocolMin ?? 0,
    PMax: member.versions?.protocolMax ?? 0,
    PCur: member.versions?.protocolCurrent ?? 0,
    DMin: member.versions?.delegateMin ?? 0,
    DMax: member.versions?.delegateMax ?? 0,
    DCur: member.versions?.delegateCurrent ?? 0,
  }
}

/** Renders the page with the first keys after `after`, and all members, including dead and left ones. */
export async function memberlistPage(node: AdminNode, wallNowMs: number, after: string): Promise<Response> {
  const entries = await inSteps(firstEntries(node, { prefix: '', after }, MAX_KEYS_ON_PAGE + 1))
  const last = entries.splice(MAX_KEYS_ON_PAGE).length > 0 ? entries.at(-1)!.key : undefined
  const members = sortedByName(node.members())
  const { membership } = node.metrics()
  return page({
    title: `memberlist: ${node.name}`,
    body: html`<main>
<h1>Memberlist status</h1>
<p>Current time: ${new Date(wallNowMs).toISOString()}</p>
<ul>
<li>Health score: ${membership.healthScore} (${membership.members > 1 ? 'lower is better, 0 is healthy' : 'not updated without other members'})</li>
<li>Members: ${membership.members}</li>
</ul>
${table(
  'Key-value store',
  ['Key', 'Codec', 'Version', 'Deleted', 'Updated', 'Size in bytes'],
  entries.map(({ key, codecId, version, deleted, updatedAt, sizeBytes }) => [
    html`${key} (${links('viewKey', key)} <a href="?downloadKey=${encodeURIComponent(key)}">download</a>)`,
    codecId,
    version,
    deleted ? 'true' : 'false',
    new Date(updatedAt).toISOString(),
    sizeBytes,
  ]),
  [2, 5],
)}
${last === undefined ? '' : html`<p><a href="?after=${encodeURIComponent(last)}" rel="next">Next keys</a></p>`}
${table(
  'Members',
  ['Name', 'Address', 'State', 'Incarnation'],
  members.map(({ name, address, status, incarnation }) => [name, address, status, incarnation]),
  [3],
)}
${messages(node)}
</main>`,
  })
}

function messages(node: AdminNode): Html {
  const { history } = node.kv
  if (history.maxBytes === 0) return html`<p>Message history is disabled.</p>`
  const { sent, received } = history.messages
  return html`<form method="post" action="?deleteMessages=true"><button>Delete all messages</button></form>
${messageTable('Received messages', received)}
${messageTable('Sent messages', sent)}`
}

function messageTable(caption: string, all: readonly KvMessage[]): Html {
  return table(
    caption,
    ['ID', 'Time', 'Key', 'Value in the message', 'Version after the update (0: no change)', 'Changes'],
    all.map(({ id, at, sizeBytes, pair, version, names }) => [
      id,
      new Date(at).toISOString().slice(11, 23),
      pair.key,
      html`${sizeBytes} bytes, ${pair.codecId} (${links('viewMsg', String(id))})`,
      version,
      names.join(', '),
    ]),
    [0, 4],
  )
}

const links = (parameter: 'viewKey' | 'viewMsg', value: string): Html =>
  html`<a href="?${parameter}=${encodeURIComponent(value)}&amp;format=json">json</a> <a href="?${parameter}=${encodeURIComponent(value)}&amp;format=json-pretty">json-pretty</a>`

/**
 * Handles a request for a single value or message. As in dskit, the parameters take precedence in the order
 * `downloadKey`, `viewKey`, `viewMsg`, `deleteMessages`. Returns `undefined` if the request is for the page itself.
 */
export function memberlistView(node: AdminNode, parameters: URLSearchParams): Response | Promise<Response> | undefined {
  const format = parameters.get('format') ?? ''
  const [downloadKey, viewKey, viewMsg] = ['downloadKey', 'viewKey', 'viewMsg'].map(
    (name) => parameters.get(name) ?? '',
  )
  if (downloadKey) return download(node, downloadKey)
  if (viewKey) {
    const entry = node.kv.entry(viewKey)
    return entry === undefined ? refusal(404, 'value not found') : shown(entry.type, entry.state, format)
  }
  if (viewMsg) return message(node, viewMsg, format)
  // Unlike dskit, require POST: any web page in an operator's browser could send a GET request (CSRF).
  if (parameters.get('deleteMessages') === 'true')
    throw new ProblemError('method-not-allowed', 'use POST to delete messages', { allow: ['POST'] }, { allow: 'POST' })
  return undefined
}

/**
 * `POST /memberlist?deleteMessages=true`: clears the history of sent and received messages, and redirects to the page.
 */
export function memberlistAction(node: AdminNode, parameters: URLSearchParams): Response {
  if (parameters.get('deleteMessages') !== 'true')
    throw new ProblemError('query-invalid', 'POST needs ?deleteMessages=true')
  node.kv.history.clear()
  return new Response(null, { status: 302, headers: { location: '?deleteMessages=false' } })
}

function download(node: AdminNode, key: string): Response {
  const entry = node.kv.entry(key)
  if (entry === undefined) return refusal(404, 'value not found')
  let bytes: Uint8Array
  try {
    bytes = entry.type.encode(entry.state)
  } catch {
    return refusal(500, 'the value cannot be encoded')
  }
  return new Response(new Uint8Array(bytes), {
    headers: {
      'content-type': 'application/octet-stream',
      'content-length': String(bytes.length),
      'content-disposition': `attachment; filename="${entry.version}-${key.replace(/[^\w.-]/g, '_')}"`,
    },
  })
}

async function message(node: AdminNode, id: string, format: string): Promise<Response> {
  if (!/^-?\d+$/.test(id)) return refusal(400, 'invalid id')
  const { sent, received } = node.kv.history.messages
  const found = [...sent, ...received].find((each) => each.id === Number(id))
  const type = found && node.kv.type(found.pair.codecId)
  if (found === undefined || type === undefined) return refusal(404, found ? 'codec not found' : 'message not found')
  try {
    return await shown(type, type.decode(found.pair.value), format)
  } catch {
    return refusal(500, 'the value cannot be decoded')
  }
}

/** Responds with a value as JSON, including the tombstones that normal reads hide. */
function shown(type: AnyValueType, state: unknown, format: string): Promise<Response> {
  function* text(): Generator<string> {
    yield* valueText(type, state, format === 'json' ? '' : '    ')
    yield '\n'
  }
  return jsonResponse(text())
}

const refusal = (status: number, why: string): Response =>
  new Response(`${why}\n`, { status, headers: { 'content-type': 'text/plain; charset=utf-8' } })
