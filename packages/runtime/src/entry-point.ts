/** Marks components created by `createNode`, so that their error messages suggest options and methods that the application can use. */

/** A registered symbol, because several copies of this package may be loaded. Option validation ignores symbol keys. */
const PART_OF_NODE = Symbol.for('hearsay.partOfNode')

/** Spread this into the options of a node's component. */
export const partOfNode: object = { [PART_OF_NODE]: true }

/** Whether these are the options of a node's component. */
export const isPartOfNode = (options: object): boolean => PART_OF_NODE in options
