/** Lets the packages that are built on a node also take a member that the application has composed. */

/** A `Memberlist` from `@hearsay/membership`. It stands for the whole member, with the parts that are built on it. */
export interface ComposedMember {
  readonly name: string
  start(): Promise<void>
  leave(): Promise<unknown>
}

/**
 * Returns a node as it is, and a composed member in the shape of a node. `needed` has the call that creates each part
 * that the caller needs. If one is missing, it throws `toError`, by default a `TypeError` with `CONFIG_INVALID`.
 */
export function asNode<Node>(
  member: Node | ComposedMember,
  needed: Readonly<Record<string, string>>,
  caller: string,
  toError = (message: string): Error => Object.assign(new TypeError(message), { code: 'CONFIG_INVALID' }),
): Node {
  const { asNode: view, parts }: { asNode?: Node; parts: Record<string, unknown> } = Object(member)
  if (view === undefined) return member as Node
  const missing = Object.keys(needed).flatMap((part) => (parts[part] ? [] : [needed[part]]))
  if (missing.length > 0)
    throw toError(`${caller}: the memberlist lacks a part. Before memberlist.start(), call ${missing.join(' and ')}.`)
  return view
}
