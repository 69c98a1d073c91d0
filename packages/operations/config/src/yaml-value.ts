/** The tree that a YAML file is read into. */

/** A key-value pair in a YAML mapping. */
export interface Entry {
  readonly key: string
  /** The key's line number, starting at 1. */
  readonly line: number
  /** The line on which the value ends. */
  readonly lastLine: number
  readonly value: Value
}

/**
 * A YAML value. A `scalar` holds its source text, without quotes. Lists and blocks are read lazily, because aliases can
 * make them cyclic.
 */
export type Value =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'scalar'; readonly text: string; readonly isQuoted: boolean; readonly isString: boolean }
  | { readonly kind: 'list'; readonly items: () => readonly Value[] }
  | { readonly kind: 'block'; readonly entries: () => readonly Entry[] }
