/** Lets a program that computes a default instance id tell `node.ring` that no user chose it. */
const DEFAULT_ID = Symbol.for('hearsay.defaultId')

/** Spread it into the options, beside `instanceId`. */
export const withDefaultId: object = { [DEFAULT_ID]: true }

/** Whether the options include {@link withDefaultId}. */
export const hasDefaultId = (options: object): boolean => DEFAULT_ID in options
