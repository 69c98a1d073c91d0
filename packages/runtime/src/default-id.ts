/** Marks an instance id as a computed default, so that `node.ring` can distinguish it from one that the user chose. */
const DEFAULT_ID = Symbol.for('hearsay.defaultId')

/** The default-id marker. Spread it into the options that contain `instanceId`. */
export const withDefaultId: object = { [DEFAULT_ID]: true }

/** Whether the options include {@link withDefaultId}. */
export const hasDefaultId = (options: object): boolean => DEFAULT_ID in options
