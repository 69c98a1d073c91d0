/** The codes of warnings that more than one package logs. */

/** The warning code for merged clusters. Membership logs it for hearsay members, and rings log it for Go members. */
export const clustersMerged: { readonly code: 'HEARSAY_CLUSTERS_MERGED' } = { code: 'HEARSAY_CLUSTERS_MERGED' }
