/**
 * Splits a doc comment, which has been joined into one line, into its sentences.
 * @param {string} text
 */
export const sentencesOf = (text) => text.split(/(?<=\.) (?=[A-Z`\d])/)
