// @ts-check
// TypeScript, with which ts-jest converts the packages, takes a dot at the end of a line for an unfinished statement if
// two words follow, as in `a.⏎b instanceof C`. esbuild breaks lines there, and has no option to avoid it.

import { transformSync } from 'esbuild'

const AMBIGUOUS_BREAK = /(\??\.)\n(?=[\w$#]+ (?:in|instanceof|of)\b)/g

/** @type {(code: string) => string} */
const onOneLine = (code) => transformSync(code, { minifyWhitespace: true }).code

/**
 * Moves each such dot to the next line.
 *
 * @param {string} code
 * @returns {string}
 */
export const moveTrailingDots = (code) =>
  code.replace(AMBIGUOUS_BREAK, (match, dot, at) => {
    const moved = `\n${dot}`
    // Within a template literal, the same characters are text.
    const isCode = onOneLine(code.slice(0, at) + moved + code.slice(at + match.length)) === onOneLine(code)
    return isCode ? moved : match
  })
