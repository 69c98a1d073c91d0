/** Tells a component whether `createNode` made it, so that its remedies name options and methods that the application has. */

/** Registered, because several copies of this package may be loaded. As a symbol, it is invisible to option validation. */
const PART_OF_NODE = Symbol.for('hearsay.partOfNode')

/** Spread this into the options of a node's component. */
export const partOfNode: object = { [PART_OF_NODE]: true }

/** Whether these are the options of a node's component. */
export const isPartOfNode = (options: object): boolean => PART_OF_NODE in options
