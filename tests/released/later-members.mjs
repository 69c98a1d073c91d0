// Required members that addca39, or 46ded5b before it, added to an existing type. An object literal of the earlier release lacks them, and
// a program of the later one reads them without a check. No type allows both, so the readers win. Spread copies are not affected.
//
// The list is closed: it does not apply to the copies of addca39 or of any later release.

const TOTALS = ['parts', 'earliestWriteMs', 'latestWriteMs', 'itemCount', 'tombstones']

const LATER_MEMBERS = {
  Forecast: ['isHarmless'],
  HearsayNode: ['announce', 'handle', 'member', 'notify', 'presence', 'problems', 'request', 'rpc', 'topic'],
  InstanceView: ['isDead'],
  KvEffect: ['source'],
  KvMetrics: [
    'comparedDifferences',
    'comparisons',
    'disagreements',
    'peerChangesForgotten',
    'peerMessagesDropped',
    'peerMessagesInvalid',
    'peerMessagesReceived',
    'peerMessagesReceivedBytes',
    'peerMessagesSent',
    'peerMessagesSentBytes',
    'peerTimeouts',
    'repairedPairs',
  ],
  LastWriterMap: TOTALS,
  MemoryNetwork: ['link'],
  MessagingMetrics: [
    'handledByName',
    'packetFallbacks',
    'packetsReceived',
    'packetsSent',
    'remoteSubscriptions',
    'sentByName',
    'subscriptions',
    'topicGaps',
    'topicMessagesDelivered',
    'topicMessagesPublished',
  ],
  NodeEvents: ['gap', 'rejoin'],
  NodeMetrics: ['messaging'],
  OrSet: TOTALS,
}

/** The members that an object literal of a release has to add to be assignable to the type `name`. */
export const laterMembers = (release, name) => (['607bccd', '46ded5b'].includes(release) && LATER_MEMBERS[name]) || []
