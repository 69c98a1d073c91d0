/** The errors of a node. */

import type { JoinFailure } from '@hearsay/discovery'
import type { OptionProblem } from '@hearsay/runtime'
import { brandError } from '@hearsay/runtime/internal'
import type { SeedStatus } from './node.ts'

/** Stable codes of {@link NodeError}. */
export type NodeErrorCode =
  /** One or more options are invalid; `problems` lists all of them. Fix: correct each option named in the message. */
  | 'CONFIG_INVALID'
  /**
   * Most seeds have another encryption key or TLS CA, or too few members were joined, either with `requireJoin` or
   * after `joinRetry.maxRetries` rounds. Fix: check `seeds` for the reason each seed failed; docs/troubleshooting.md
   * explains the reasons.
   */
  | 'JOIN_FAILED'
  /**
   * Another live member has this node's name. The message includes both addresses. Fix: give each node a unique `name`,
   * or omit the option.
   */
  | 'NAME_IN_USE'
  /** No seed returned its cluster state. Fix: check `seeds` for the reason each seed failed. */
  | 'NOT_OBSERVED'
  /**
   * `dataDir` cannot be read or written; `cause` is the file system error. Fix: correct the path or its permissions.
   */
  | 'DATA_DIR_UNUSABLE'
  /**
   * Another node is using `dataDir`; the message names that node and its process. Fix: give each node its own
   * directory.
   */
  | 'DATA_DIR_IN_USE'
  /**
   * `dataDir` has data of a cluster with another `label`, other keys or none, or its record is corrupt. Fix: correct
   * those, or use an empty directory. If the data belongs in this cluster, delete `hearsay-cluster.json` from the
   * directory.
   */
  | 'DATA_DIR_FOREIGN'
  /** The call was aborted; `cause` is the signal's reason. Fix: no action is needed. */
  | 'ABORTED'
  /**
   * The payload is also a valid store update, so receivers would merge it into the store. Fix: prefix it with an extra
   * byte.
   */
  | 'PAYLOAD_AMBIGUOUS'
  /**
   * Application messages cannot be sent, because Serf and Alertmanager would parse them as their own protocol. Fix:
   * under the `serf` profile, use `node.serf`.
   */
  | 'PAYLOAD_FOREIGN'
  /** The event name is unknown. Fix: use `message`, `member`, `gap` or `rejoin`. */
  | 'EVENT_UNKNOWN'
  /** A node method was called on the promise returned by `createNode`. Fix: write `await createNode(…)`. */
  | 'NOT_AWAITED'
  /** The node is closed. Fix: create a new node. */
  | 'CLOSED'

/** An error from a node, with a stable `code`. */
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

export const joinError = ({ code, message, seeds }: JoinFailure): NodeError => new NodeError(code, message, { seeds })

/** Throws a single `CONFIG_INVALID` error that lists all problems, if there are any. */
export function throwIfInvalid(problems: readonly OptionProblem[]): void {
  if (problems.length === 0) return
  const list = problems.map(({ path, message }) => `${path}: ${message}`).join('; ')
  throw new NodeError('CONFIG_INVALID', `invalid options: ${list}`, { problems })
}
