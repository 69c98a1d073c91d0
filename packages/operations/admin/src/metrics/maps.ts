/** The metrics of the replicated maps of which a node holds a part. */
import type { MapActivity, NodeInternals } from '@hearsay/runtime/internal'
import { type Definition, eachOf, gauge, type Read } from './definition.ts'

const ofMaps =
  (field: keyof MapActivity): Read =>
  ({ node }) => {
    const maps = (node as NodeInternals).activity?.maps
    return maps?.size ? eachOf('name', maps, (map) => map.metrics()[field]) : undefined
  }

export const mapMetrics: readonly Definition[] = [
  gauge('hearsay_map_entries', 'Keys with a value that this node holds of a replicated map', ofMaps('entries')),
  gauge(
    'hearsay_map_markers',
    'Deleted and expired keys that this node remembers of a replicated map',
    ofMaps('markers'),
  ),
  gauge(
    'hearsay_map_bytes',
    'Size of the entries and markers that this node holds of a replicated map',
    ofMaps('bytes'),
  ),
  gauge('hearsay_map_max_bytes', 'Size of a replicated map from which this node refuses to grow', ofMaps('maxBytes')),
]
