/** The JSON schemas of responses. Each is named after its type in `@hearsay/admin`, without the `Json` suffix. */

/** A JSON schema in draft 2020-12, which OpenAPI 3.1 uses. */
export type Schema = Readonly<Record<string, unknown>>

/** Returns the schema of an object with exactly these fields. A field whose name ends in `?` is optional. */
export function object(fields: Readonly<Record<string, Schema>>): Schema {
  const names = Object.keys(fields)
  return {
    type: 'object',
    properties: Object.fromEntries(Object.entries(fields).map(([name, schema]) => [name.replace(/\?$/, ''), schema])),
    required: names.filter((name) => !name.endsWith('?')),
    additionalProperties: false,
  }
}

/** Returns the schema of an object with arbitrary keys whose values all match `schema`. */
export const mapOf = (schema: Schema): Schema => ({ type: 'object', additionalProperties: schema })

/** Returns the schema of an array. */
export const listOf = (items: Schema): Schema => ({ type: 'array', items })

/** Returns a reference to a named schema in `components`. */
export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` })

/** Returns the schema of a string enum. */
export const oneOf = (...words: readonly string[]): Schema => ({ type: 'string', enum: words })

/** Adds a description to a schema. */
export const meaning = (schema: Schema, description: string): Schema => ({ ...schema, description })

export const text: Schema = { type: 'string' }
export const flag: Schema = { type: 'boolean' }
export const number: Schema = { type: 'number' }
/** Schema of a non-negative integer. */
export const count: Schema = { type: 'integer', minimum: 0 }
/** Schema of a fraction from 0 to 1. */
export const share: Schema = { type: 'number', minimum: 0, maximum: 1 }
/** Schema of an ISO 8601 timestamp. */
export const moment: Schema = { type: 'string', format: 'date-time' }
export const token: Schema = { type: 'integer', minimum: 0, maximum: 2 ** 32 - 1 }

const membership: Readonly<Record<string, Schema>> = {
  Member: object({
    name: text,
    addr: meaning(text, 'IP address, without brackets'),
    port: count,
    state: oneOf('alive', 'suspect', 'dead', 'left'),
    incarnation: count,
    meta: meaning(text, 'Base64'),
    protocol: meaning(count, 'Membership protocol version; 0 if the member did not announce one'),
    rttMs: meaning(
      { type: ['number', 'null'] },
      'Round-trip time of the latest direct probe; null if none was acknowledged',
    ),
  }),
  Evidence: {
    type: 'object',
    properties: {
      source: oneOf('probe', 'gossip', 'push-pull', 'suspicion-timeout', 'self'),
      accuser: text,
      receivedFrom: meaning(text, 'The address that the accusation arrived from'),
      confirmedBy: listOf(text),
      suspectedForMs: number,
      probe: object({ durationMs: number, relays: listOf(text), nackCount: count, triedStream: flag }),
    },
    required: ['source'],
  },
  MembershipEvent: object({
    'id?': meaning(text, 'Present in overviews'),
    'startedAtMs?': meaning(count, 'In overviews: when a hearsay member started, estimated from its incarnation'),
    type: oneOf('join', 'update', 'suspect', 'alive', 'leave', 'fail', 'reap', 'conflict'),
    at: moment,
    member: ref('Member'),
    evidence: ref('Evidence'),
    'claimedBy?': meaning(text, 'For a conflict: the address that claimed the name'),
  }),
  Seed: object({
    seed: text,
    outcome: oneOf('pending', 'joined', 'failed'),
    'reason?': text,
    'code?': meaning(oneOf('NAME_IN_USE'), 'Another live member has the same name'),
  }),
  MemberProblem: object({ code: text, message: meaning(text, 'What is wrong, and what to do') }),
  Ready: object({
    ready: flag,
    joined: meaning(flag, 'The node has joined a seed or has no seeds'),
    seeds: listOf(ref('Seed')),
    'problems?': meaning(
      listOf(ref('MemberProblem')),
      'Problems that an operator must fix, such as an unreachable address or a wrong clock',
    ),
    'reason?': meaning(text, 'Why the node is not ready'),
  }),
}

const store: Readonly<Record<string, Schema>> = {
  Key: object({
    key: text,
    codec: text,
    version: meaning(
      count,
      'Comparable only with other versions from this process; 0 if the codec is not declared on this node',
    ),
    size: meaning(count, 'In bytes'),
    deleted: flag,
    updatedAt: moment,
    readable: meaning(flag, 'False if the codec is not declared on this node'),
  }),
  Value: meaning({}, "A value in its codec's JSON form: see Ring for `ringDesc`"),
  Write: object({
    key: text,
    codec: text,
    version: count,
    changed: meaning(flag, 'False if the store already contained everything that was written'),
    'staysHere?': meaning(flag, 'Present when the value is not replicated, because this member has no store traffic'),
  }),
  Backup: object({
    format: oneOf('hearsay-backup-1'),
    'takenAt?': moment,
    'unreadable?': meaning(listOf(text), 'Keys that are missing, because their codecs are not declared on this node'),
    keys: mapOf(object({ codec: text, value: ref('Value') })),
  }),
  Restore: object({
    restored: count,
    expired: meaning(count, 'Keys that were left alone, because their whole value in the backup has expired'),
  }),
  Ring: {
    type: 'object',
    description: 'The JSON form of `ringDesc`, with the field names that dskit uses',
    properties: {
      ingesters: mapOf({
        type: 'object',
        properties: {
          addr: text,
          timestamp: meaning({ type: ['integer', 'string'] }, 'Unix seconds of the last heartbeat'),
          state: { type: ['string', 'integer'] },
          tokens: listOf(token),
          zone: text,
          registered_timestamp: { type: ['integer', 'string'] },
        },
      }),
    },
    required: ['ingesters'],
  },
}

const instance = {
  id: text,
  addr: text,
  zone: text,
  state: meaning(text, 'ACTIVE, LEAVING, PENDING or JOINING'),
}
const assumedTimeout = {
  'assumedHeartbeatTimeoutMs?': meaning(
    count,
    'The heartbeat timeout, if the default was extended for slow heartbeats',
  ),
}
const summary = {
  key: text,
  states: meaning(mapOf(count), 'Instances in each state'),
  unhealthy: count,
  ...assumedTimeout,
  tokens: count,
  zones: listOf(text),
}

const partitionSummary = {
  key: text,
  states: meaning(mapOf(count), 'Partitions in each state'),
  owners: count,
}

const rings: Readonly<Record<string, Schema>> = {
  PartitionRingSummary: object({ ...partitionSummary, partitions: count }),
  PartitionRingDetails: object({ ...partitionSummary, partitions: listOf(ref('Partition')) }),
  Partition: object({
    id: { type: 'integer' },
    state: meaning(text, 'Pending, Active or Inactive; Missing if it has owners but does not exist'),
    stateTimestamp: meaning(number, 'Unix seconds of the last change of state'),
    locked: meaning(flag, 'The state is locked against changes'),
    owners: listOf(text),
    tokenScheme: meaning({ type: 'integer' }, '0 if the ring stores the tokens, and 1 if each reader derives them'),
    tokens: meaning(count, 'Number of tokens, stored or derived'),
    ownership: meaning(share, 'Share of the keys that are written to it; 0 unless it is Active'),
  }),
  RingSummary: object({ ...summary, instances: count }),
  RingDetails: object({
    ...summary,
    at: moment,
    instances: listOf(ref('Instance')),
    'remembered?': meaning(listOf(text), 'Instances that no server has confirmed since the last break in contact'),
    'handover?': ref('MoveStatus'),
  }),
  MoveStatus: object({
    'move?': object({
      kind: oneOf('join', 'leave', 'refill', 'spread'),
      instance: meaning(text, 'The instance whose turn it is'),
      instances: meaning(listOf(text), 'That instance, and those that join or leave with it'),
      member: meaning(text, 'The member that runs the move'),
      'progress?': meaning(
        object({ items: count, bytes: count, 'share?': meaning(share, 'Estimated share that is done') }),
        'Copied so far; absent if that member does not respond',
      ),
    }),
    waiting: meaning(listOf(text), 'Running instances that wait for their turn to join or to refill'),
    unavailable: meaning(listOf(text), 'Instances that have keys, and are stopped or lack their data'),
    behind: meaning(listOf(text), 'Running instances that may lack acknowledged writes, until they have repaired them'),
    copies: meaning(
      object({ count, most: count }),
      'The copies that each key has, and the most that it has had; both 0 if unknown',
    ),
  }),
  Instance: object({
    ...instance,
    healthy: meaning(flag, 'Its last heartbeat is recent enough'),
    timestamp: meaning(number, 'Unix seconds of the last heartbeat'),
    registeredTimestamp: number,
    readOnly: flag,
    tokens: listOf(token),
    ownership: meaning(share, 'Share of the whole ring'),
    zoneOwnership: meaning(share, 'Share among the instances of its zone'),
  }),
  Lookup: object({
    token: meaning(token, 'The first token after the key'),
    owner: text,
    'keyOwner?': meaning(text, 'The first ACTIVE and healthy instance after the key; only for the key parameter'),
    replicas: listOf(object(instance)),
    'keyToken?': meaning(token, 'The position of the key in the ring'),
    'skipped?': meaning(listOf(object({ ...instance, reason: text })), 'Replicas that cannot serve the operation'),
    maxErrors: count,
    why: text,
    'assumed?': meaning(listOf(text), 'Settings of the servers that can change the result and had to be assumed'),
  }),
}

const rate = meaning({ type: ['number', 'null'] }, 'Over the last 30 s at most; null until there are two readings')

/** Returns the fields of a bounded list. */
const bounded = (row: Readonly<Record<string, Schema>>): Record<string, Schema> => ({
  count: meaning(count, 'Number of rows, including those that are omitted'),
  rows: listOf(object(row)),
})

const overview: Readonly<Record<string, Schema>> = {
  Host: object({
    name: text,
    status: oneOf('ok', 'pending', 'unreachable', 'unsupported'),
    'figures?': object({
      keys: count,
      unsavedKeys: count,
      callsPerSecond: rate,
      errors: count,
      shardsIn: count,
      shardsOut: count,
    }),
  }),
  Application: object({
    'shardedStates?': object(bounded({ name: text, hostCount: count, hosts: listOf(ref('Host')) })),
    'topics?': object({
      ...bounded({ name: text, subscribers: count, receivedPerSecond: rate, gaps: count }),
      publishedPerSecond: rate,
      gaps: count,
    }),
    'presence?': object({ ...bounded({ name: text, keys: count }), localEntries: count }),
    'requests?': object(
      bounded({
        name: text,
        side: oneOf('caller', 'handler'),
        perSecond: rate,
        errors: meaning(count, 'In the same period as the rate'),
        'p99?': meaning(
          object({ aboveMs: number, atMostMs: { type: ['number', 'null'] } }),
          'The histogram bucket of the 99th percentile in that period',
        ),
      }),
    ),
  }),
  Overview: object({
    node: object({
      name: text,
      address: text,
      joined: flag,
      seeds: listOf(ref('Seed')),
      'problems?': listOf(ref('MemberProblem')),
      'findings?': meaning(
        listOf(
          object({
            code: text,
            severity: oneOf('error', 'warning', 'note'),
            'ring?': text,
            summary: text,
            remedy: text,
          }),
        ),
        'Faults of the rings, the most urgent first',
      ),
      healthScore: count,
      keyCount: count,
      spread: object({ count, exact: flag, medianMs: count, p95Ms: count }),
    }),
    members: listOf(ref('Member')),
    events: listOf(ref('MembershipEvent')),
    rings: listOf(
      object({
        key: text,
        ...assumedTimeout,
        instances: listOf(
          object({
            id: text,
            zone: text,
            state: text,
            healthy: flag,
            readOnly: flag,
            tokens: count,
            ownership: meaning(share, 'Share that its tokens cover, within its zone if the ring has zones'),
            effectiveOwnership: meaning(
              share,
              'Like `ownership`, when unhealthy and inactive instances are skipped, as lookups do',
            ),
          }),
        ),
        arcs: meaning(
          listOf({ type: 'array', items: count, minItems: 2, maxItems: 2 }),
          'The key space in 720 segments, starting at 0: pairs of an index into `instances` and a segment count',
        ),
        effectiveArcs: meaning(
          listOf({ type: 'array', items: count, minItems: 2, maxItems: 2 }),
          'Like `arcs`, when unhealthy and inactive instances are skipped, as lookups do',
        ),
      }),
    ),
    partitionRings: listOf(
      object({
        key: text,
        partitions: listOf(ref('Partition')),
        arcs: meaning(
          listOf({ type: 'array', items: count, minItems: 2, maxItems: 2 }),
          'As for `rings`, with indexes into `partitions`',
        ),
      }),
    ),
    keys: meaning(listOf(ref('Key')), 'The most recently changed keys'),
    changes: listOf(
      object({
        id: text,
        key: text,
        codec: text,
        at: moment,
        origin: text,
        deleted: flag,
        routine: meaning(flag, 'Entries were only written again unchanged, as in a heartbeat'),
        fields: listOf(
          object({
            path: text,
            entry: meaning(text, 'The entry that contains the field'),
            name: meaning(text, 'The path within the entry'),
            'before?': text,
            after: text,
            'removed?': flag,
            'renewed?': meaning(flag, 'The values are the times of two equal writes'),
            'unit?': meaning(oneOf('s', 'ms'), 'The values are Unix times'),
            'writer?': text,
          }),
        ),
        more: meaning(count, 'Number of changed fields that are not shown'),
      }),
    ),
    'application?': meaning(
      ref('Application'),
      'The features in use. Topics and requests describe this member; the others describe the cluster',
    ),
    traffic: meaning(
      listOf(object({ at: number, messagesIn: count, messagesOut: count, bytesIn: count, bytesOut: count })),
      'Per second',
    ),
  }),
}

const node: Readonly<Record<string, Schema>> = {
  Keyring: object({
    keys: listOf(object({ fingerprint: { type: 'string', pattern: '^[0-9a-f]{16}$' }, primary: flag })),
    verifyIncoming: flag,
    verifyOutgoing: flag,
  }),
  Problem: {
    type: 'object',
    description: 'RFC 9457',
    properties: {
      type: { type: 'string', pattern: '^urn:hearsay:problem:' },
      title: text,
      status: count,
      detail: text,
      path: meaning(text, 'Location of the problem in the request body'),
      withoutQuorum: meaning(ref('Lookup'), 'For a key with too few replicas: its owner and the healthy instances'),
    },
    required: ['type', 'title', 'status', 'detail'],
  },
}

/** All component schemas, by name. */
export const schemas: Readonly<Record<string, Schema>> = { ...membership, ...store, ...rings, ...overview, ...node }
