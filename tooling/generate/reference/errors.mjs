// Generates the errors page from the doc comments of the error codes. A comment gives the cause and, after "Fix:", the
// remedy.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'
import { root } from '../../bootstrap/checkout.mjs'
import { packageFolders } from '../../bootstrap/package-folders.mjs'
import { declared } from '../public-api.mjs'
import { sentencesOf } from '../sentences.mjs'
import { aligned } from '../table.mjs'

/** The most common error classes, which are listed first. */
const first = ['NodeError', 'MessagingError', 'KvError', 'RingError']

/** Returns the lines of the page, and adds incomplete comments to `problems`. */
export function errorsPage({ checker, exports }, problems) {
  const [warningCode] = exports.get('@hearsay/runtime').filter(({ name }) => name === 'WarningCode')
  const warnings = codesOf(declared(checker, warningCode))
  const sources = readSources()
  for (const { code } of warnings) {
    const count = sources.filter((text) => text.includes(`'${code}'`)).length
    if (count !== 1) problems.push(`${code}: ${count} files warn of it, and each warning has a code of its own`)
  }
  return [
    '# Errors and warnings',
    '',
    'Codes are stable, so programs and alerts can match on them. This page is generated from the source by',
    '`npm run generate`.',
    '',
    '## Warnings',
    '',
    'Every logged warning and error has a `code`. Without a `logger`, they go to [the default log](../observability.md#the-default-log).',
    '',
    ...table(warnings),
    ...errorClasses().flatMap(({ name, from, summary, codes }) => [
      '',
      `## ${name}`,
      '',
      // The first sentence of a summary only restates the name of the class.
      [`Exported by ${from.map((entry) => `\`${entry}\``).join(', ')}.`, ...sentencesOf(summary).slice(1)].join(' '),
      '',
      ...table(codes),
    ]),
  ]

  /** Returns the exported error classes that have a code, each with its entry points. */
  function errorClasses() {
    const found = new Map()
    for (const [entry, symbols] of exports)
      for (const symbol of symbols.map((exported) => declared(checker, exported))) {
        const known = found.get(symbol)
        if (known) known.from.push(entry)
        if (known || !(symbol.flags & ts.SymbolFlags.Class)) continue
        const [code] = checker.getDeclaredTypeOfSymbol(symbol).getProperty('code')?.declarations ?? []
        if (!code || !ts.isPropertyDeclaration(code)) continue
        const [summary, fix] = ts
          .displayPartsToString(symbol.getDocumentationComment(checker))
          .replace(/\s+/g, ' ')
          .split(' Fix: ')
        const codes = code.type
          ? codesOf(declared(checker, checker.getSymbolAtLocation(code.type.typeName)))
          : [said(code.initializer.text, summary, fix)]
        found.set(symbol, { name: symbol.name, from: [entry], summary, codes })
      }
    const rank = ({ name }) => (first.includes(name) ? first.indexOf(name) : first.length)
    return [...found.values()].sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1))
  }

  /**
   * The strings of a union type, each with the comment in front of it. The compiler attaches these comments to nothing.
   */
  function codesOf(alias) {
    const union = alias.declarations[0].type
    const { text } = union.getSourceFile()
    return union.types.map((member, index) => {
      const after = index === 0 ? union.pos : union.types[index - 1].end
      const comment = ts.getLeadingCommentRanges(text, after)?.at(-1)
      const lines = comment ? text.slice(comment.pos + 3, comment.end - 2).replace(/\n\s*\*/g, ' ') : ''
      return said(member.literal.text, ...lines.replace(/\s+/g, ' ').trim().split(' Fix: '))
    })
  }

  function said(code, what = '', fix = '') {
    if (what === '' || fix === '')
      problems.push(`${code}: its comment must say what happened, and after "Fix:" what to do`)
    // Comments name other pages by their path in the repository.
    return { code, what, fix: fix.replace(/docs\/([\w-]+)\.md/g, '[$1](../$1.md)') }
  }
}

function readSources() {
  return packageFolders(root).flatMap((name) => {
    const folder = join(root, name, 'src')
    return readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.endsWith('warning-codes.ts'))
      .map((file) => readFileSync(join(folder, file), 'utf8'))
  })
}

function table(codes) {
  const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1)
  const rows = codes.map(({ code, what, fix }) => [`\`${code}\``, what, sentence(fix)])
  return aligned([['code', 'cause', 'remedy'], ...rows])
}
