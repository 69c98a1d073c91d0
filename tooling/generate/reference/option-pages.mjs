// Lays out the options as a page for each package, and an index that begins with the most common ones.

import { aligned } from '../table.mjs'

/**
 * @typedef {{ path: string, type: string, standard: string, meaning: string }} Option
 * @typedef {{ call: string, about: string, options: Option[], alike: Set<string> }} Section
 */

/** The options of `createNode` that most programs need. */
const COMMON = [
  'join',
  'name',
  'bindAddress',
  'bindPort',
  'advertiseAddress',
  'label',
  'encryptionKeys',
  'dataDir',
  'tags',
  'logger',
]
const NOTE = 'Durations are in milliseconds. This page is generated from the source by `npm run generate`.'
/** Number of calls that the index names for each package. */
const LISTED_CALLS = 6

/**
 * Returns the lines of each page, by its path in docs/reference.
 * @param {Map<string, Section[]>} packages The sections by package name, without the scope.
 * @returns {[string, string[]][]}
 */
export function optionPages(packages) {
  return [['options.md', indexPage(packages)], ...Array.from(packages, packagePage)]
}

/** @param {Map<string, Section[]>} packages */
function indexPage(packages) {
  const ofNode = packages.get('node')?.find(({ call }) => call === 'createNode(options)')?.options
  const common = COMMON.map((name) => {
    const option = ofNode?.find(({ path }) => path === name)
    if (!option) throw new Error(`createNode has no option ${name}: update COMMON in ${import.meta.filename}`)
    return option
  })
  return [
    '# Options',
    '',
    'Most programs need only these options of [`createNode`](options/node.md). The others are listed [by package](#all-options).',
    '',
    ...table(common),
    '',
    '## All options',
    '',
    `A call is listed under the package that defines it, even if you import it from \`@hearsay/node\`. ${NOTE}`,
    ...Array.from(packages).flatMap(([name, sections]) => {
      const calls = [...new Set(sections.map(({ call }) => `\`${call.slice(0, call.lastIndexOf('('))}\``))]
      const listed = calls.slice(0, LISTED_CALLS).join(', ') + (calls.length > LISTED_CALLS ? ' and others' : '')
      return ['', `### [@hearsay/${name}](options/${name}.md)`, '', listed]
    }),
  ]
}

/**
 * @param {[string, Section[]]} entry
 * @returns {[string, string[]]}
 */
function packagePage([name, sections]) {
  const introduction = `[Options](../options.md) lists the most common options and the other packages. ${NOTE}`
  return [`options/${name}.md`, [`# Options of @hearsay/${name}`, '', introduction, ...sections.flatMap(sectionLines)]]
}

/** @param {Section} section */
function sectionLines({ call, about, options, alike }) {
  const others = [...alike].filter((each) => each !== call).map((each) => `\`${each}\``)
  return [
    '',
    `## ${call}`,
    ...(about ? ['', about] : []),
    ...(others.length > 0
      ? ['', `${others.join(', ')} ${others.length === 1 ? 'has' : 'have'} the same options.`]
      : []),
    '',
    ...table(options),
  ]
}

/**
 * The default follows the description, because a column of its own would leave little width for either.
 * @param {Option[]} options
 */
function table(options) {
  const rows = options.map(({ path, type, standard, meaning }) => {
    const suffix = standard === 'required' ? '**Required.**' : standard && `**Default:** ${standard}.`
    return [`\`${path}\``, type, `${meaning} ${suffix}`].map((cell) => cell.replaceAll('|', '\\|').trim())
  })
  return aligned([['Option', 'Type', 'Description'], ...rows])
}
