/** The codes of warnings that more than one package logs. */

/** Membership warns of merged clusters of hearsay members, and the rings of merged clusters of Go members. */
export const clustersMerged: { readonly code: 'HEARSAY_CLUSTERS_MERGED' } = { code: 'HEARSAY_CLUSTERS_MERGED' }
