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
  { changeset: 'node-26' },
  { changeset: 'jest-transforms-hono' },
  { changeset: 'unsaved-writes-fail-the-leave' },
  { changeset: 'update-gets-its-own-copy' },
  { changeset: 'start-waits-for-the-store' },
  { changeset: 'backup-needs-the-store' },
  { changeset: 'flush-timeout-limits-the-handover' },
  { changeset: 'deletions-are-writes' },
  { changeset: 'replica-calls-need-equal-settings' },
  { changeset: 'quorums-need-own-replicas' },
  { changeset: 'kept-entries-need-a-data-dir' },
  { changeset: 'changes-state-their-keys' },
  { changeset: 'streams-replace-connect' },
  { changeset: 'one-seed-joiner' },
  {
    changeset: 'invalid-seeds-fail-the-start',
    edits: [{ file: 'docs/reference/membership.md', before: '?? []), ...saved],', after: '?? []), () => saved],' }],
  },
  { changeset: 'unset-variables-fail-the-start' },
  { changeset: 'directories-follow-their-member' },
  { changeset: 'methods-keep-the-state-plain' },
  { changeset: 'wrappers-spread-the-storage' },
]
