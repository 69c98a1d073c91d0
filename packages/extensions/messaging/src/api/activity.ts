/**
 * Supplies the application's figures to the live page. Those of other hosts travel in system requests, so that an open
 * page adds nothing to the application's traces or to its metrics by request name.
 */
import type { HostActivity, NodeActivity, ShardedStateActivity } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import type { MessagingError } from '../errors.ts'
import type { Presences } from '../presence/presences.ts'
import type { Topics } from '../topics/topics.ts'
import { type Body, decodeBody, encodeBody } from '../wire/bodies.ts'

/** The body format of a system request for a host's figures. Its content is the name of the sharded state. */
const HOST_ACTIVITY_FORMAT = 24
const READ_TIMEOUT_MS = 2000
/** The errors with which a member that is not a node rejects the request. */
const unsupported: ReadonlySet<string> = new Set(['NO_HANDLER', 'HANDLER_FAILED', 'NOT_SUPPORTED', 'BODY_INVALID'])

export function serveActivity(messaging: MessagingCore, topics: Topics, presences: Presences): NodeActivity {
  const shardedStates = new Map<string, ShardedStateActivity>()
  messaging.handleSystem(
    ({ bytes }) => encodeBody(shardedStates.get(new TextDecoder().decode(bytes))?.local()),
    HOST_ACTIVITY_FORMAT,
  )
  return {
    shardedStates,
    maps: new Map(),
    async readHost(member, state) {
      const body = { format: HOST_ACTIVITY_FORMAT, bytes: new TextEncoder().encode(state) }
      try {
        const response = await new Promise<Body>((answered, failed) =>
          messaging.ask(member, undefined, body, { timeoutMs: READ_TIMEOUT_MS }, { answered, failed }),
        )
        return parseHostActivity(decodeBody(response))
      } catch (error) {
        if (unsupported.has((error as MessagingError).code)) return undefined
        throw error
      }
    },
    topics: (maxRows) => topics.activity(maxRows),
    presence: (maxRows) => presences.activity(maxRows),
  }
}

function parseHostActivity(body: unknown): HostActivity | undefined {
  const { keys, unsavedKeys, calls, failedCalls, shardsIn, shardsOut } = Object(body) as HostActivity
  const activity = { keys, unsavedKeys, calls, failedCalls, shardsIn, shardsOut }
  return Object.values(activity).every((value) => Number.isSafeInteger(value) && value >= 0) ? activity : undefined
}
