// Goal: wrapping a comment changes neither the code nor the meaning of the comment.
import { expect, it } from 'vitest'
import { wrapComments } from '../comment-width.mjs'

const x = (length) => 'x'.repeat(length)
const wrap = (lines) => wrapComments('a.ts', lines.join('\n')).split('\n')

it.each([
  ['into the next line of its paragraph', [`// ${x(114)} one`, '// two'], [`// ${x(114)}`, '// one two']],
  ['that is a one-line block', [`  /** ${x(112)} one */`], ['  /**', `   * ${x(112)}`, '   * one', '   */']],
  ['within its list item', [`// - ${x(114)} one`, '// - two'], [`// - ${x(114)}`, '//   one', '// - two']],
  ['within its table column', [`//   run  ${x(110)} one`], [`//   run  ${x(110)}`, '//        one']],
  ['before a tag', [` * ${x(115)} one`, ' * @internal'], [` * ${x(115)}`, ' * one', ' * @internal']],
  ['before a directive', [`// ${x(115)} one`, '// mutant: a'], [`// ${x(115)}`, '// one', '// mutant: a']],
  ['without starting a tag', [` * ${x(110)} in @hearsay/kv`], [` * ${x(110)}`, ' * in @hearsay/kv']],
  ['without splitting a link', [` * ${x(108)} {@link one}`], [` * ${x(108)}`, ' * {@link one}']],
])('wraps a long comment %s', (_, before, after) => {
  expect(wrap(before)).toEqual(after)
})

it.each([
  ['a comment of exactly 120 columns', [`// ${x(113)} one`]],
  ['a template literal', ['const a = `', `// ${x(120)} one`, '`']],
  ['a directive', [`// biome-ignore lint: ${x(120)} one`]],
  ['a single long word', [`// ${x(130)}`]],
  ['code between two block comments', [`/* ${x(120)} */ run() /* one */`]],
])('does not change %s', (_, lines) => {
  expect(wrap(lines)).toEqual(lines)
})
