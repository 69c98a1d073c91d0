/** What a node sends over connections that stay open: messages and requests of the application. */
import { byLabel, counter, type Definition, eachOf, gauge } from './definition.ts'

/** Nodes of earlier releases have no connections. */
export const connectionMetrics: readonly Definition[] = [
  gauge('hearsay_connections', 'Open connections to other members', ({ messaging }) => messaging?.openConnections),
  counter(
    'hearsay_connection_bytes_total',
    'Bytes on persistent connections, including store replication',
    ({ messaging }) =>
      messaging && byLabel('direction', { sent: messaging.bytesSent, received: messaging.bytesReceived }),
  ),
  counter(
    'hearsay_application_messages_total',
    'Application messages on persistent connections',
    ({ messaging }) =>
      messaging && byLabel('direction', { sent: messaging.messagesSent, received: messaging.messagesReceived }),
  ),
  counter(
    'hearsay_requests_total',
    'Application requests and notifications',
    ({ messaging }) =>
      messaging && byLabel('direction', { sent: messaging.requestsSent, received: messaging.requestsReceived }),
  ),
  counter(
    'hearsay_calls_failed_total',
    'Messages and requests from this member that failed, by error code',
    ({ messaging }) => messaging && eachOf('code', messaging.failures, (count) => count),
  ),
  counter(
    'hearsay_connection_drops_total',
    'Rejected input and early closes, by reason; upper-case reasons are error codes returned to callers',
    ({ messaging }) => messaging && eachOf('reason', messaging.drops, (count) => count),
  ),
]
