/** Lets the packages that are built on a node also take a member that the application has composed. */

/** A `Memberlist` from `@hearsay/membership`. It stands for the whole member, with the parts that are built on it. */
export interface ComposedMember {
  readonly name: string
  start(): Promise<void>
  leave(): Promise<unknown>
}

/** `memberlist.asNode`, as the parts see it. Each part adds the methods and figures that it gives to a node. */
export interface NodeView {
  /** An ID that changes on every start. */
  readonly bootId: string
  /** Adds methods and getters, under the names that they have on a node. */
  provide(members: object): void
  /** Adds groups to the result of `metrics()`. */
  addMetrics(source: () => object): void
}

/** The parts that a package can need: a member that each provides, and how to create it. */
const parts = {
  messaging: ['handle', 'new Messaging(memberlist)'],
  store: ['kv', 'replicate(store, { memberlist, messaging })'],
  rings: ['ring', 'new MemberRings({ memberlist, store, messaging })'],
} as const

/**
 * Returns a node as it is, and a composed member in the shape of a node. If a composed member lacks one of the
 * `needed` parts, it throws `toError`, by default a `TypeError` with the code `CONFIG_INVALID`.
 */
export function asNode<Node>(
  member: Node | ComposedMember,
  needed: readonly (keyof typeof parts)[],
  caller: string,
  toError = (message: string): Error => Object.assign(new TypeError(message), { code: 'CONFIG_INVALID' }),
): Node {
  const view: object | undefined = Object(member).asNode
  if (view === undefined) return member as Node
  const missing = needed.filter((part) => !(parts[part][0] in view)).map((part) => parts[part][1])
  if (missing.length > 0)
    throw toError(`${caller}: the memberlist lacks a part. Before memberlist.start(), call ${missing.join(' and ')}.`)
  return view as Node
}
