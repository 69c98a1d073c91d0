/** Whether a key has a hearsay-only value type, which dskit members neither store nor forward. */
export const isOwnKey = (key: string): boolean => key.startsWith('own/')
