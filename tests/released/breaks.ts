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
  { changeset: 'deadline-is-stated' },
  { changeset: 'missing-key' },
  { changeset: 'only-members-and-saves-confirm' },
  { changeset: 'propagation-needs-a-holder' },
  { changeset: 'restores-and-empty-removals-are-writes' },
  { changeset: 'snapshots-need-the-store' },
  { changeset: 'data-dir-reports-unsaved-writes' },
  { changeset: 'start-with-another-key' },
  { changeset: 'start-with-a-name-in-use' },
  { changeset: 'joined-has-the-store' },
  { changeset: 'ring-disposal-leaves' },
  { changeset: 'ring-join-waits' },
  {
    changeset: 'first-start-with-disks',
    error: /mayFound: .* has found no ring/,
    edits: [
      {
        file: 'docs/replicated-store.md',
        before: 'join({ keepOnLeave: true, handover: storage })',
        after: "join({ keepOnLeave: true, handover: storage, mayFound: node.name === 'store-0' })",
      },
    ],
  },
  { changeset: 'founding-waits-for-the-list' },
  { changeset: 'hooks-need-a-second-ring' },
  { changeset: 'quorum-of-the-layout' },
  { changeset: 'replicas-repair-themselves' },
  { changeset: 'failing-source-is-replaced' },
  { changeset: 'leave-outlasts-drop' },
  { changeset: 'ended-instances-are-given-up' },
  { changeset: 'restarts-wait-for-dns' },
  { changeset: 'rings-have-dskits-time-limit' },
  { changeset: 'streams-discard-nothing-silently' },
  { changeset: 'leave-waits-for-stream-handlers' },
]
