/** The keys of the workload that are never deleted. */

export const rings: readonly string[] = ['ring/1', 'ring/2', 'ring/3', 'ring/4']
export const ownKey = 'own/map'

/** Whether a key has a hearsay-only value type, which dskit members neither store nor forward. */
export const isOwnKey = (key: string): boolean => key.startsWith('own/')
