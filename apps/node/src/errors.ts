/** The errors of a node. */

import type { OptionProblem } from '@hearsay/runtime'
import { brandError } from '@hearsay/runtime/internal'
import type { SeedStatus } from './node.ts'

/** Stable codes of {@link NodeError}. */
export type NodeErrorCode =
  /** Options cannot work. `problems` has all of them. Fix: correct each option that the message names. */
  | 'CONFIG_INVALID'
  /**
   * Too few members could be joined: with `requireJoin`, or after `joinRetry.maxRetries` rounds. Fix: `seeds` has the
   * reason for each seed; docs/troubleshooting.md explains them.
   */
  | 'JOIN_FAILED'
  /**
   * With `requireJoin`: another living member has this node's name. The message has both addresses. Fix: give each
   * node its own `name`, or leave it out.
   */
  | 'NAME_IN_USE'
  /** No seed answered with the state of its cluster. Fix: `seeds` has the reason for each seed. */
  | 'NOT_OBSERVED'
  /**
   * The profile does not send values that dskit does not know. Fix: set `allowForeignCodecs` if no Go program minds
   * them.
   */
  | 'CODEC_NOT_SENT'
  /**
   * `dataDir` cannot be read or written. The `cause` is the error of the file system. Fix: correct the path or its
   * permissions.
   */
  | 'DATA_DIR_UNUSABLE'
  /** Another node uses `dataDir`; the message names it and its process. Fix: give each node its own directory. */
  | 'DATA_DIR_IN_USE'
  /** The signal aborted the call; its reason is the `cause`. Fix: nothing to do. */
  | 'ABORTED'
  /** The payload has the form of an update of the store, and would be taken for one. Fix: put a byte in front of it. */
  | 'PAYLOAD_AMBIGUOUS'
  /**
   * Serf and Alertmanager take every message for one of their own, so that an application cannot send any. Fix: use
   * `node.serf` under the profile `serf`.
   */
  | 'PAYLOAD_FOREIGN'
  /** There is no event of that name. Fix: use `message` or `member`. */
  | 'EVENT_UNKNOWN'
  /** The promise of a node was used in place of the node. Fix: write `await createNode(…)`. */
  | 'NOT_AWAITED'
  /** The node was closed. Fix: create another one. */
  | 'CLOSED'

/** A local failure, with a stable code. */
export class NodeError extends Error {
  static {
    brandError(NodeError, 'NodeError')
  }

  readonly code: NodeErrorCode
  readonly problems: readonly OptionProblem[]
  readonly seeds: readonly SeedStatus[]

  constructor(
    code: NodeErrorCode,
    message: string,
    details: {
      readonly problems?: readonly OptionProblem[] | undefined
      readonly seeds?: readonly SeedStatus[] | undefined
      readonly cause?: unknown | undefined
    } = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.name = 'NodeError'
    this.code = code
    this.problems = details.problems ?? []
    this.seeds = details.seeds ?? []
  }
}

/** Throws one error for all problems, if there are any. */
export function throwIfInvalid(problems: readonly OptionProblem[]): void {
  if (problems.length === 0) return
  const list = problems.map(({ path, message }) => `${path}: ${message}`).join('; ')
  throw new NodeError('CONFIG_INVALID', `invalid options: ${list}`, { problems })
}
