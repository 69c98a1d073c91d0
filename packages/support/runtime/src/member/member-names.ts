/** Strips the random per-start suffix from a member name. By default, the result is the ID of its instances. */
export const stableName = (name: string): string => name.replace(/-[0-9a-f]{8}$/, '')
