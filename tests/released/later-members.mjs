// Inputs of an earlier release that a later release already rejected. The lists are closed: they do not apply to
// ac46a89 or any later release, so these parameters cannot ask for anything more.

const TOTALS = ['parts', 'earliestWriteMs', 'latestWriteMs', 'itemCount', 'tombstones']

/** Required members that 46ded5b or addca39 added to a type that programs can pass in. */
const LATER_MEMBERS = {
  Forecast: ['isHarmless'],
  InstanceView: ['isDead'],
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
  OrSet: TOTALS,
}

/** The members that an object literal of a release has to add to be assignable to the type `name`. */
export const laterMembers = (release, name) => (['607bccd', '46ded5b'].includes(release) && LATER_MEMBERS[name]) || []

/** The starts of the paths at which a signature changed, by the release that had the former one. */
const CHANGED_PATHS = {
  '607bccd': [
    '@hearsay/kv LastWriterMap(argument 2)',
    '@hearsay/kv LastWriterMap:',
    '@hearsay/kv OrSet(argument 2)',
    '@hearsay/kv OrSet:',
    '@hearsay/kv MessageHistory()',
    '@hearsay/membership Turn(argument 1).nextDeadline().reason',
    '@hearsay/node RingChange(argument 1):',
    '@hearsay/node RingView(argument 1):',
    '@hearsay/simulator SimNode(argument',
    '@hearsay/daemon runDaemon(argument 1).values',
    '@hearsay/daemon command(argument 2).createNode()',
  ],
  '46ded5b': [
    '@hearsay/kv OrSet(argument 1).get().removalBy',
    '@hearsay/kv MessageHistory().received',
    '@hearsay/node RingView(argument 1):',
    '@hearsay/daemon runDaemon(argument 1).values',
    '@hearsay/daemon command(argument 2).createNode()',
  ],
  addca39: ['@hearsay/kv OrSet(argument 1).get().removalBy', '@hearsay/node RingView(argument 1):'],
}

/** Whether a problem from `rejectedInputs` concerns a signature that a later release has already changed. */
export const isChangedLater = (release, problem) => CHANGED_PATHS[release]?.some((path) => problem.startsWith(path))
