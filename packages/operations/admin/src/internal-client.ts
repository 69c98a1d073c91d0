/** Internal exports that every `hearsay` command loads. They must not import the rest of the package. */

export { describeMoves } from './move-text.ts'
export { partitionTokensText, reasons } from './text.ts'
export { savedTokens, TOKEN_ID_HEADER } from './token/generated-token.ts'
