/**
 * The intended breaks since the release. Each has a changeset that begins with the upgrade step. A sample or an example
 * of the released manual that fails without an edit listed here is a compatibility bug.
 */

/** The upgrade step, applied to one file of the release. */
export interface Edit {
  readonly file: string
  /** Must occur in the file. Every occurrence is replaced. */
  readonly before: string
  readonly after: string
}

export interface Break {
  /** The name of the file in `.changeset`, without `.md`. */
  readonly changeset: string
  /** What a sample prints when it fails for lack of the edits. Omitted if no sample is affected. */
  readonly error?: RegExp
  readonly edits?: readonly Edit[]
}

export const BREAKS: readonly Break[] = [
  {
    changeset: 'members-say-who-may-join',
    error: /is beyond loopback/,
    edits: [
      {
        file: 'docs/deployment.md',
        before: "  dataDir: '/data',\n",
        after: "  dataDir: '/data',\n  allowedCidrs: ['10.0.0.0/8'],\n  label: '',\n",
      },
    ],
  },
  { changeset: 'a-ca-verifies-clients' },
  { changeset: 'watches-omit-large-values' },
  { changeset: 'large-yaml-files' },
  { changeset: 'deleted-keys-reject-writes' },
  { changeset: 'commands-refuse-surplus-arguments' },
  { changeset: 'data-dir-belongs-to-one-cluster' },
  { changeset: 'data-dir-is-private' },
  { changeset: 'dates-and-bytes-are-copied' },
  { changeset: 'only-the-argument-is-edited' },
  { changeset: 'set-always-writes' },
  { changeset: 'stored-objects-are-not-written-back' },
  { changeset: 'update-keeps-the-deadline' },
  { changeset: 'faulty-files-never-start' },
  { changeset: 'fewer-exports' },
  { changeset: 'broadcasts-reach-everyone' },
  { changeset: 'leadership-ends-with-its-loop' },
  { changeset: 'lease-deadlocks-are-errors' },
  { changeset: 'lease-stores-must-exclude' },
  {
    changeset: 'http-api-needs-the-token',
    error: /AdminOptionsError: apiToken: is required/,
    edits: [
      ...['packages/admin/README.md', 'examples/rooms/src/server.js', 'docs/test/monitoring.test.ts'].map((file) => ({
        file,
        before: 'createAdmin(node)',
        after: "createAdmin(node, { apiToken: 's3cret' })",
      })),
      {
        file: 'packages/admin/README.md',
        before: '/api/v1/members`)',
        after: "/api/v1/members`, { headers: { authorization: 'Bearer s3cret' } })",
      },
      { file: 'packages/admin/README.md', before: ', { remoteAddress: env.incoming.socket.remoteAddress }', after: '' },
    ],
  },
  { changeset: 'http-refuses-unknown-parameters' },
  { changeset: 'incompatible-members' },
  { changeset: 'key-changes-are-saved' },
  { changeset: 'kv-put-takes-plain-json' },
  { changeset: 'publish-rejects-dropped-messages' },
  { changeset: 'unread-iterators-drop-nothing' },
  { changeset: 'put-stores-all-or-nothing' },
  { changeset: 'invalid-arguments-throw' },
  { changeset: 'ring-changes-begin-with-the-present' },
  { changeset: 'replicas-are-forgotten-on-request' },
  { changeset: 'zones-need-zone-awareness' },
  { changeset: 'rings-in-use-cannot-be-deleted' },
  { changeset: 'ring-keys' },
  { changeset: 'ring-objects-share-the-registration' },
  { changeset: 'ring-settings-that-cannot-work' },
  { changeset: 'zone-aware-rings-need-a-zone' },
  { changeset: 'failed-ring-hooks-reject' },
  { changeset: 'member-settings-that-cannot-work' },
  {
    changeset: 'messaging-takes-plain-data',
    error: /No matching export .* "decodeBody"/,
    edits: [
      { file: 'docs/test/plain-data.test.ts', before: 'messaging/src/index.ts', after: 'messaging/src/wire/bodies.ts' },
      ...[
        ['decodeBody, encodeBody, Messaging', 'Messaging'],
        ['encodeBody({ hello: decodeBody(body) })', '({ hello: body })'],
        ["encodeBody(['a', 1])", "['a', 1]"],
        ['decodeBody(answer)', 'answer'],
      ].map(([before, after]) => ({ file: 'packages/messaging/README.md', before: before!, after: after! })),
      ...[
        ['Format, Messaging', 'Messaging'],
        ['({ format: Format.bytes, bytes: new TextEncoder().encode(number) })', 'number'],
        ['({ bytes }) => Number(new TextDecoder().decode(bytes))', '(number) => number'],
      ].map(([before, after]) => ({ file: 'examples/failover/src/ticket-office.js', before: before!, after: after! })),
    ],
  },
  { changeset: 'unknown-primary-store' },
  { changeset: 'prefix-watchers-miss-nothing' },
  { changeset: 'sharded-calls-wait-for-their-save' },
  {
    changeset: 'sharded-saves-name-their-version',
    error: /version: is required with save/,
    edits: [
      { file: 'docs/custom-storage.md', before: '  durable: true,\n', after: "  durable: true, version: 'version',\n" },
      {
        file: 'docs/custom-storage.md',
        before: '  load: async (id) => restore(',
        after: '  ...storage, load: async (id) => restore(',
      },
      { file: 'examples/rooms/src/rooms.js', before: 'durable: true,', after: "durable: true, version: 'version'," },
    ],
  },
  { changeset: 'failed-sharded-methods-change-nothing' },
  { changeset: 'storage-refuses-unsafe-tables' },
  { changeset: 'sorted-keys-without-tombstones' },
  { changeset: 'the-memberlist-stops-its-parts' },
  { changeset: 'unconfirmed-writes' },
  { changeset: 'updates-transform-once' },
  { changeset: 'utf-16-needs-a-byte-order-mark' },
]
