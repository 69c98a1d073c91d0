// Keeps comments within the formatter's line width, because Biome does not wrap them. `--write` wraps them.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { root } from './lock.mjs'
import { sourceFiles } from './source-files.mjs'

const WIDTH = JSON.parse(readFileSync(join(root, 'biome.json'), 'utf8')).formatter.lineWidth
const COMMENT_LINE = /^(\s*(?:\/\/|\*) )(.*)$/
const ONE_LINE_BLOCK = /^(\s*)(\/\*\*?) ((?:(?!\*\/).)*) \*\/$/
/** Comments that apply to the next line, and so stop working when they are wrapped. */
const DIRECTIVE = /^(biome-ignore|@ts-|mutant:)/
/** The start of a list item, JSDoc tag, table row or code fence. */
const BLOCK_START = /^([-*] |\d+\. |@|\||```)/
/** Text that continuation lines are indented past: the first column of a usage table, or a list marker. */
const HANGING = /^(.*\S {2,}| *(?:[-*] |\d+\. )| *)/
/** A word. Short code spans and inline tags count as one, and a word that would start a block stays with the last. */
const WORD = /(?:`[^`]{1,60}`|\{@[^}]*\}|\S| (?=[-*] |\d+\. |@|\|))+/g

/**
 * Wraps the comments that exceed the line width, except those that follow code on their line.
 *
 * @param {string} file
 * @param {string} source
 * @returns {string}
 */
export function wrapComments(file, source) {
  const texts = source.split('\n')
  if (!texts.some((text) => text.length > WIDTH && /^\s*(\/[/*]|\*)/.test(text))) return source
  const literals = linesInTemplates(file, source)
  const lines = texts.flatMap((text, index) => (literals.has(index) ? [{ text }] : expandBlock(text).map(parseLine)))
  for (let index = 0; index < lines.length; index++) wrapLine(lines, index)
  return lines.map(({ prefix = '', text }) => prefix + text).join('\n')
}

function expandBlock(line) {
  const [, indent, opening, text] = (line.length > WIDTH && ONE_LINE_BLOCK.exec(line)) || []
  return text === undefined ? [line] : [indent + opening, `${indent} * ${text}`, `${indent} */`]
}

/** Splits off the comment marker. Lines that must not change get no `prefix`. */
function parseLine(line) {
  const [, prefix, text] = COMMENT_LINE.exec(line) ?? /^(\s*\/\*\*? )((?!.*\*\/).*)$/.exec(line) ?? []
  return prefix === undefined || DIRECTIVE.test(text) ? { text: line } : { prefix, text }
}

/** Moves the words that do not fit to the next line of the paragraph, or to a new line. */
function wrapLine(lines, index) {
  const { prefix, text } = lines[index]
  if (prefix === undefined || prefix.length + text.length <= WIDTH) return
  const hanging = HANGING.exec(text)[0].length
  const overflow = [...text.matchAll(WORD)].find(
    (word) => word.index > hanging && prefix.length + word.index + word[0].length > WIDTH,
  )
  if (!overflow) return
  const rest = { prefix: prefix.replace(/\/\*\*?/, ' *'), text: ' '.repeat(hanging) + text.slice(overflow.index) }
  const next = lines[index + 1]
  const isSameParagraph =
    next?.prefix === rest.prefix && next.text.search(/\S/) === hanging && !BLOCK_START.test(next.text.trimStart())
  if (isSameParagraph) rest.text += ` ${next.text.trimStart()}`
  lines.splice(index, isSameParagraph ? 2 : 1, { prefix, text: text.slice(0, overflow.index).trimEnd() }, rest)
}

/** Returns the indexes of the lines that begin inside a template literal, where comment syntax is data. */
function linesInTemplates(file, source) {
  const tree = ts.createSourceFile(file, source, ts.ScriptTarget.Latest)
  const lineOf = (position) => source.slice(0, position).split('\n').length - 1
  const lines = new Set()
  const visit = (node) => {
    if (!ts.isTemplateLiteral(node)) return ts.forEachChild(node, visit)
    for (let line = lineOf(node.getStart(tree)) + 1; line <= lineOf(node.end); line++) lines.add(line)
  }
  visit(tree)
  return lines
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = sourceFiles(root).filter((file) => /\.([cm]?[jt]s|go)$/.test(file) && !file.includes('/generated/'))
  let problems = 0
  for (const file of files) {
    const source = readFileSync(join(root, file), 'utf8')
    const wrapped = wrapComments(file, source)
    if (wrapped === source) continue
    if (process.argv.includes('--write')) writeFileSync(join(root, file), wrapped)
    else {
      console.error(`${file}: a comment exceeds ${WIDTH} columns; run npm run format`)
      problems++
    }
  }
  console.log(`comment width: ${files.length} files, ${problems} problems`)
  process.exit(problems === 0 ? 0 : 1)
}
