/** The codec ids that dskit-based programs support. They log an error for any other id. */
export const dskitCodecIds: readonly string[] = [
  'ringDesc',
  'partitionRingDesc',
  'replicaDesc',
  'propagationDelayTracker',
  'usagestats.jsonCodec',
]
