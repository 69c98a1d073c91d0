/** `GET /api/v1/openapi.json`: the OpenAPI document. This package's tests validate every response against it. */

import { MAX_PAGE_KEYS } from '../api/key-list.ts'
import { type ProblemKind, problemStatus } from '../http/requests.ts'
import { count, flag, listOf, meaning, object, oneOf, ref, type Schema, schemas, text } from './components.ts'

interface OperationParts {
  readonly id: string
  readonly summary: string
  /** Successful responses, by status code. */
  readonly answers: Readonly<Record<number, Answer>>
  /** Description of the `{key}` path parameter. */
  readonly key?: string
  readonly parameters?: readonly Parameter[]
  readonly body?: Schema
  /** Problem kinds specific to this operation, in addition to those implied by its method, key and body. */
  readonly problems?: readonly ProblemKind[]
  /** Whether the operation needs no token, and is exempt from the checks of `Host` and of the query. */
  readonly isOpen?: boolean
  /** Whether the operation is available while the node is starting. */
  readonly isEarly?: boolean
}

interface Answer {
  readonly description: string
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>
  readonly headers?: Readonly<Record<string, unknown>>
}

interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly schema: Schema
  readonly description?: string | undefined
  readonly required?: boolean
}

const ofAccess: readonly ProblemKind[] = ['token-required', 'access-denied', 'host-refused']
const ofBodies: readonly ProblemKind[] = ['json-malformed', 'body-too-large']

/** Builds an OpenAPI operation object. */
function operation(method: string, parts: OperationParts): object {
  const { id, summary, answers, parameters = [], body, problems = [] } = parts
  const isWrite = method !== 'GET'
  const kinds: readonly ProblemKind[] = [
    ...(parts.isOpen ? [] : ([...ofAccess, 'query-invalid'] as const)),
    ...(parts.isEarly ? [] : (['not-started'] as const)),
    ...(isWrite ? (['origin-refused'] as const) : []),
    ...(body === undefined ? [] : ([...ofBodies, 'value-invalid'] as const)),
    ...(parts.key === undefined ? [] : (['path-malformed'] as const)),
    ...problems,
    'internal',
  ]
  return {
    operationId: id,
    summary,
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined
      ? {}
      : { requestBody: { required: true, content: { 'application/json': { schema: body } } } }),
    security: parts.isOpen ? [] : [{ token: [] }],
    responses: { ...answers, ...refusals(kinds) },
  }
}

/** Builds the error responses by status code, each listing its possible problem types. */
function refusals(kinds: readonly ProblemKind[]): Readonly<Record<string, Answer>> {
  const byStatus = Map.groupBy(new Set(kinds), problemStatus)
  return Object.fromEntries(
    Array.from(byStatus, ([status, its]) => [
      status,
      {
        description: its.join(', '),
        content: {
          'application/problem+json': {
            schema: {
              allOf: [ref('Problem')],
              properties: { type: { enum: its.map((kind) => `urn:hearsay:problem:${kind}`) } },
            },
          },
        },
      },
    ]),
  )
}

const json = (description: string, schema: Schema, headers?: Answer['headers']): Answer => ({
  description,
  content: { 'application/json': { schema } },
  ...(headers === undefined ? {} : { headers }),
})

const textual = (description: string, type: string): Answer => ({
  description,
  content: { [type]: { schema: text } },
})

const jsonOf = (description: string, fields: Readonly<Record<string, Schema>>): Answer =>
  json(description, object(fields))

const keyInPath = (description: string): Parameter => ({
  name: 'key',
  in: 'path',
  required: true,
  schema: { type: 'string', minLength: 1 },
  description: `${description}, percent-encoded, slashes as %2F`,
})

const parameterIn =
  (place: Parameter['in']) =>
  (name: string, schema: Schema, description?: string): Parameter => ({ name, in: place, schema, description })
const [header, query] = [parameterIn('header'), parameterIn('query')]

const lastEventId = header('Last-Event-ID', meaning(text, 'The id of the last event that was received'))

const etag = { ETag: { description: '"bootId-version"', schema: text } }
const etagAsSent = {
  ETag: {
    description: 'Present only if the key now holds exactly what was sent; otherwise read the value to get its ETag',
    schema: text,
  },
}
const unjoined = {
  'Hearsay-Unjoined': {
    description: 'Present if the node has not joined its seeds, whose values may differ',
    schema: text,
  },
}
const ifMatch = header('If-Match', text, 'Apply only to the version with this ETag')
const stream = 'text/event-stream'

/** Schema of a base64 encryption key of 16, 24 or 32 bytes. */
const encryptionKey = {
  type: 'string',
  pattern: '^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$',
  description: 'Base64 of 16, 24 or 32 bytes',
}
const keyOrFingerprint = { anyOf: [encryptionKey, { type: 'string', pattern: '^[0-9a-f]{16}$' }] }

/** All API operations, keyed by method and path. */
const operations: Readonly<Record<string, OperationParts>> = {
  'GET /api/v1/members': {
    id: 'listMembers',
    summary: 'Members of the cluster',
    answers: { 200: jsonOf('Members by name', { members: listOf(ref('Member')) }) },
  },
  'GET /api/v1/events': {
    id: 'followEvents',
    summary: 'Streams membership events with evidence, starting now or after Last-Event-ID',
    parameters: [lastEventId],
    answers: {
      200: textual(
        'Events named by type, each with a MembershipEvent; `lost`, with a `count`, replaces events that are no longer buffered',
        stream,
      ),
    },
    problems: ['too-many-streams'],
  },
  'GET /api/v1/overview': {
    id: 'overview',
    summary: 'The data of the live page, as a snapshot or as a stream of updates',
    answers: {
      200: {
        description:
          'As events: first `overview`, then `update` with the rows that changed, and keys of those that are `gone`',
        content: { 'application/json': { schema: ref('Overview') }, [stream]: { schema: text } },
      },
    },
    problems: ['too-many-streams'],
  },
  'GET /api/v1/kv': {
    id: 'listKeys',
    summary: 'Keys of the store, including deleted ones',
    parameters: [
      query('prefix', text, 'Only keys that start with this text'),
      query('limit', { type: 'integer', minimum: 1, maximum: MAX_PAGE_KEYS }, 'Keys in one page. Default: all'),
      query('after', text, 'Only keys that sort after this one; pass the `next` of the previous page'),
    ],
    answers: {
      200: jsonOf('Keys by name', {
        keys: listOf(ref('Key')),
        'next?': meaning(text, 'Present if more keys follow: the `after` of the next page'),
      }),
    },
  },
  'GET /api/v1/kv/{key}': {
    id: 'getValue',
    key: 'A key of the store',
    summary: 'Reads a value',
    parameters: [header('If-None-Match', text)],
    answers: {
      200: json('The value', ref('Value'), { ...etag, 'Hearsay-Codec': { schema: text } }),
      304: { description: 'Not modified' },
    },
    problems: ['key-unknown', 'key-deleted', 'value-undeclared'],
  },
  'PUT /api/v1/kv/{key}': {
    id: 'putValue',
    key: 'A key of the store',
    summary: 'Merges a value; with If-Match, replaces that version and removes entries that are absent',
    parameters: [
      query(
        'codec',
        text,
        'Codec of a new key, such as hearsay.register for a plain value; optional for an existing key',
      ),
      ifMatch,
      header('If-None-Match', text, '*: write only if the key does not exist'),
    ],
    body: ref('Value'),
    answers: {
      200: json('The result', ref('Write'), etagAsSent),
      201: json('The result; the key is new', ref('Write'), etagAsSent),
    },
    problems: [
      'codec-required',
      'codec-unknown',
      'codec-mismatch',
      'value-invalid',
      'key-buried',
      'value-superseded',
      'value-undeclared',
      'precondition-failed',
      'store-full',
    ],
  },
  'DELETE /api/v1/kv/{key}': {
    id: 'deleteValue',
    key: 'A key of the store',
    summary: 'Marks a key as deleted',
    parameters: [
      query('codec', text, 'Delete only a value with this codec'),
      ifMatch,
      header('If-None-Match', text, 'Apply only to another version'),
    ],
    answers: { 200: json('The result', ref('Write'), etag) },
    problems: [
      'key-unknown',
      'key-deleted',
      'ring-in-use',
      'value-undeclared',
      'precondition-failed',
      'codec-unknown',
      'codec-mismatch',
      'request-invalid',
      ...ofBodies,
    ],
  },
  'GET /api/v1/kv/{key}/watch': {
    id: 'watchValue',
    key: 'A key of the store, which need not exist yet',
    summary: 'Streams a value and its changes',
    parameters: [lastEventId],
    answers: {
      200: textual(
        '`value`, unless Last-Event-ID is its version; then `change`, with the change and the value. Once a value other than a register has exceeded 64 KiB, `value` is a string that begins with "omitted"',
        stream,
      ),
    },
    problems: ['too-many-streams'],
  },
  'GET /api/v1/backup': {
    id: 'backUp',
    summary: 'A backup of the store, without rings and published state',
    parameters: [query('local', flag, 'Back up what this node has, even if it has not joined its seeds')],
    answers: { 200: json('The backup', ref('Backup'), unjoined) },
    problems: ['not-joined', 'store-full'],
  },
  'POST /api/v1/restore': {
    id: 'restore',
    summary: 'Replaces the value of each key in a backup; other keys stay',
    body: ref('Backup'),
    answers: { 200: json('Numbers of keys', ref('Restore')) },
    problems: [
      'request-invalid',
      'codec-unknown',
      'codec-mismatch',
      'value-invalid',
      'key-buried',
      'ring-in-use',
      'value-superseded',
      'value-undeclared',
      'precondition-failed',
      'store-full',
    ],
  },
  'GET /api/v1/rings': {
    id: 'listRings',
    summary: 'Hash rings and partition rings in the store',
    answers: {
      200: jsonOf('Rings by key', {
        rings: listOf(ref('RingSummary')),
        partitionRings: listOf(ref('PartitionRingSummary')),
      }),
    },
  },
  'GET /api/v1/rings/{key}': {
    id: 'getRing',
    key: 'The key of a ring or a partition ring',
    summary: 'A ring with its instances, or a partition ring with its partitions',
    answers: { 200: json('The ring', { oneOf: [ref('RingDetails'), ref('PartitionRingDetails')] }) },
    problems: ['ring-unknown'],
  },
  'GET /api/v1/rings/{key}/lookup': {
    id: 'lookup',
    key: 'The key of a ring',
    summary: 'Finds the replicas of a key and explains the result',
    parameters: [
      query('key', text, 'Hashed with 32-bit FNV-1a. Exactly one of key, token and labels is required'),
      query('token', { ...count, maximum: 2 ** 32 - 1 }, 'A position in the ring, used without hashing'),
      query('labels', text, 'A stream or series, such as {app="web"}; needs tenant and hash'),
      query('tenant', text, 'The tenant that the labels belong to'),
      query(
        'hash',
        oneOf('loki', 'mimir'),
        "Which product's hash of tenant and labels to use; op defaults to write-no-extend",
      ),
      query('op', { ...oneOf('write', 'write-no-extend', 'read', 'reporting'), default: 'write' }),
      query(
        'rf',
        { ...count, minimum: 1, maximum: 99_999 },
        'Replication factor; default: the one that this node uses for the ring',
      ),
      query(
        'zone-aware',
        flag,
        "Default: as configured for the ring. Without the servers' file, true if the ring has zones",
      ),
      query(
        'heartbeat-timeout',
        { ...count, maximum: 99_999_999 },
        'In seconds; 0 turns it off. Default: as configured for the ring',
      ),
      query(
        'shard-size',
        { ...count, maximum: 99_999 },
        "The tenant's number of ingesters, or 0 for all; needs hash=mimir",
      ),
    ],
    answers: { 200: json('Replicas in ring order', ref('Lookup')) },
    problems: ['ring-unknown', 'lookup-failed'],
  },
  'POST /api/v1/rings/{key}/forget': {
    id: 'forgetInstance',
    key: 'The key of a ring',
    summary: 'Removes an instance; one with a recent heartbeat or a live member needs force',
    body: object({ instance: text, 'force?': flag, 'acceptLoss?': flag }),
    answers: { 204: { description: 'The instance was removed, after its data was moved if the ring has handover' } },
    problems: [
      'ring-unknown',
      'request-invalid',
      'instance-unknown',
      'instance-healthy',
      'move-blocked',
      'move-unsupported',
      'move-failed',
    ],
  },
  'GET /api/v1/keys': {
    id: 'listEncryptionKeys',
    summary: 'Fingerprints of the encryption keys, never the keys',
    answers: { 200: json('The keyring, with the primary key first', ref('Keyring')) },
  },
  'POST /api/v1/keys': {
    id: 'changeEncryptionKeys',
    summary:
      'Adds a key, makes one primary or removes one, and saves the key file; takes base64 or, except to add, a fingerprint',
    body: {
      oneOf: [object({ add: encryptionKey }), object({ use: keyOrFingerprint }), object({ remove: keyOrFingerprint })],
    },
    answers: { 200: json('The updated keyring', ref('Keyring')) },
    problems: [
      'request-invalid',
      'encryption-key-invalid',
      'encryption-key-unknown',
      'encryption-key-primary',
      'encryption-keys-not-saved',
      'keyring-full',
    ],
  },
  'GET /api/v1/config': {
    id: 'getConfig',
    summary: 'The effective configuration, without secrets',
    answers: { 200: json('The configuration, in a format defined by the application', { type: 'object' }) },
    isEarly: true,
    problems: ['config-unknown'],
  },
  'GET /api/v1/openapi.json': {
    id: 'describe',
    summary: 'This OpenAPI document',
    answers: { 200: json('OpenAPI 3.1', { type: 'object' }) },
    isEarly: true,
  },
  'GET /live': {
    id: 'live',
    summary: 'Liveness probe: whether the process serves requests',
    isOpen: true,
    isEarly: true,
    answers: { 200: textual('The process is live', 'text/plain') },
  },
  'GET /ready': {
    id: 'ready',
    summary: 'Readiness probe: whether the node is listening and has tried each seed once',
    isOpen: true,
    isEarly: true,
    answers: {
      200: json('The node is ready', ref('Ready')),
      503: json('The node is not ready yet, or is leaving', ref('Ready')),
    },
  },
  'GET /metrics': {
    id: 'metrics',
    summary: "Prometheus metrics, including those with dskit's names",
    isOpen: true,
    isEarly: true,
    answers: { 200: textual('Text format', 'text/plain') },
  },
}

/** Returns the names of the query parameters of an operation, such as `PUT /api/v1/kv/{key}`. */
export const queryParametersOf = (name: string): readonly string[] =>
  (operations[name]?.parameters ?? []).flatMap((each) => (each.in === 'query' ? each.name : []))

const paths: Record<string, object> = {}
for (const [name, parts] of Object.entries(operations)) {
  const [method = '', path = ''] = name.split(' ')
  paths[path] ??= parts.key === undefined ? {} : { parameters: [keyInPath(parts.key)] }
  Object.assign(paths[path], { [method.toLowerCase()]: operation(method, parts) })
}

/** The OpenAPI 3.1 document. It omits the HTML pages and the dskit-compatible JSON at their URLs. */
export const openapi = {
  openapi: '3.1.0',
  info: {
    title: 'hearsay',
    version: '1',
    description: [
      'Inspects and changes a member of a gossip cluster: its member list, its key-value store and its hash rings.',
      'Every route but /live, /ready and /metrics requires the bearer token.',
      'A request under /api with an unknown parameter or field is refused.',
      'Every error response is `application/problem+json` with a stable `type`.',
    ].join(' '),
    license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
  },
  paths,
  components: { schemas, securitySchemes: { token: { type: 'http', scheme: 'bearer' } } },
} as const
