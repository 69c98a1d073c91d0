/** The type of a stream definition. It is here because both messaging and rings accept one. */

/** The name of a stream, as `defineStream` returns it. */
export interface StreamDefinition {
  readonly kind: 'stream'
  readonly name: string
}

/** Recognizes a definition by its shape, so that one from another installed copy of hearsay works too. */
export const isStreamDefinition = (value: unknown): value is StreamDefinition =>
  (value as Partial<StreamDefinition> | null | undefined)?.kind === 'stream'
