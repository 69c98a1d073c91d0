/** Metrics of persistent connections, and of the application messages and requests that they carry. */

import { byLabel, counter, type Definition, eachOf, gauge } from './definition.ts'
import { MAX_MEASURED_MEMBERS } from './labels.ts'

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
    'hearsay_topic_messages_published_total',
    'Messages that this member published to topics',
    ({ messaging }) => messaging?.topicMessagesPublished,
  ),
  counter(
    'hearsay_topic_messages_delivered_total',
    'Calls of the listeners of local subscriptions',
    ({ messaging }) => messaging?.topicMessagesDelivered,
  ),
  counter(
    'hearsay_topic_gaps_total',
    'Times that a local subscription may have lost messages',
    ({ messaging }) => messaging?.topicGaps,
  ),
  gauge('hearsay_topic_subscriptions', 'Subscriptions of this member', ({ messaging }) => messaging?.subscriptions),
  gauge(
    'hearsay_clock_skew_seconds',
    'How far a clock is ahead of the majority, or without one, of this member; only for members that disagree',
    ({ messaging }) =>
      messaging?.clockSkewsMs &&
      eachOf('member', messaging.clockSkewsMs, (ms) => ms / 1000).slice(0, MAX_MEASURED_MEMBERS),
  ),
  gauge('hearsay_link_broken', '1 for each live member that this one cannot connect to directly', ({ messaging }) =>
    messaging?.brokenLinks.slice(0, MAX_MEASURED_MEMBERS).map(({ member }) => [{ member }, 1] as const),
  ),
  gauge(
    'hearsay_relayed_connections',
    'Connections that this member relays between others',
    ({ messaging }) => messaging?.relayedConnections,
  ),
  counter(
    'hearsay_relayed_bytes_total',
    'Bytes that this member relayed between others',
    ({ messaging }) => messaging?.bytesRelayed,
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
