// Lays out the options as a page for each package, and an index. Each option is described once, under the first call
// that takes it, and the other calls link to that one.

import { aligned } from '../table.mjs'

/**
 * @typedef {{ id: string, path: string, type: string, standard: string, meaning: string }} Option
 * @typedef {{ call: string, options: Option[], alike: Set<string> }} Section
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

/** The options that many calls take. The index describes them. */
const GENERAL = {
  signal: 'An `AbortSignal` that ends the call.',
  logger:
    'Receives log messages, and may be pino. `false` disables them. Without one, warnings become process warnings, unless `system` is set. `createAdmin` uses the logger of its node.',
  system:
    'Replaces the clock, the timers, the random source and the like, for example with those of `@hearsay/simulator`.',
}

/**
 * Returns the lines of each page, by its path in docs/reference.
 * @param {Map<string, Section[]>} packages The sections by package name, without the scope.
 * @returns {[string, string[]][]}
 */
export function optionPages(packages) {
  /** The link to the section that describes each option, by the option's id. */
  const described = new Map()
  const pages = Array.from(packages, ([name, sections]) => [
    `options/${name}.md`,
    [`# [Options](../options.md) of @hearsay/${name}`, ...packageLines(name, sections, described)],
  ])
  return [['options.md', indexPage(packages)], ...pages]
}

/** @param {Map<string, Section[]>} packages */
function indexPage(packages) {
  const ofNode = packages.get('node')?.find(({ call }) => call === 'createNode(options)')?.options
  for (const name of COMMON)
    if (!ofNode?.some(({ path }) => path === name))
      throw new Error(`createNode has no option ${name}: update COMMON in ${import.meta.filename}`)
  return [
    '# Options',
    '',
    `Most programs need only these options of [\`createNode\`](options/node.md): ${listed(COMMON)}.`,
    '',
    'A call is listed under the package that defines it, even if you import it from `@hearsay/node`. Durations are in',
    'milliseconds, and an option without a default is unset. Your editor shows the full description of each call and',
    'option. These pages are generated from the source by `npm run generate`.',
    '',
    ...Array.from(packages.keys(), (name) => `- [@hearsay/${name}](options/${name}.md)`),
    '',
    'Many calls take these options:',
    '',
    ...Object.entries(GENERAL).map(([name, meaning]) => `- \`${name}\`: ${meaning}`),
  ]
}

/**
 * @param {string} name
 * @param {Section[]} sections
 * @param {Map<string, string>} described
 */
function packageLines(name, sections, described) {
  const signalOnly = sections.filter(({ options }) => options.every(({ path }) => path === 'signal'))
  // Overloads share a heading.
  const byCall = Map.groupBy(
    sections.filter((section) => !signalOnly.includes(section)),
    ({ call }) => call,
  )
  const lines = Array.from(byCall).flatMap(([call, overloads]) => {
    const byPath = Map.groupBy(
      overloads.flatMap((each) => each.options),
      ({ path }) => path,
    )
    const alike = overloads.flatMap((each) => [...each.alike]).filter((each) => each !== call)
    return sectionLines(
      `${name}.md`,
      { call, options: Array.from(byPath.values(), merged), alike: new Set(alike) },
      described,
    )
  })
  const calls = signalOnly.flatMap(({ call, alike }) => [call, ...alike])
  return calls.length === 0 ? lines : [...lines, '', '## Only a signal', '', listed(calls.map(nameOf))]
}

/**
 * @param {string} file
 * @param {Section} section
 * @param {Map<string, string>} described
 */
function sectionLines(file, { call, options, alike }, described) {
  const own = options.filter((option) => !isGeneral(option) && !described.has(option.id))
  // A group that is described elsewhere stands for its members.
  const shared = options.filter((option) => !own.includes(option))
  const named = shared.filter(({ path }) => !shared.some((group) => path.startsWith(`${group.path}.`)))
  const links = Map.groupBy(named, (option) => (isGeneral(option) ? '' : ` as in ${described.get(option.id)}`))
  // `group.*` stands for the members of a group that has a description of its own, if all of them are shared.
  const shown = ({ path }) => {
    const group = path.slice(0, path.indexOf('.') + 1)
    return group === '' || own.some((option) => option.path.startsWith(group)) ? path : `${group}*`
  }
  const takes = Array.from(links, ([link, group]) => listed(group.map(shown)) + link)
  for (const { id } of own) described.set(id, `[\`${nameOf(call)}\`](${file}#${anchorOf(call)})`)
  return [
    '',
    `## ${call}`,
    ...(alike.size > 0 ? ['', `Also for ${listed([...alike].map(nameOf))}.`] : []),
    ...(own.length > 0 ? ['', ...table(own)] : []),
    ...(takes.length > 0 ? ['', `${own.length > 0 ? 'Also takes' : 'Takes'} ${takes.join('; ')}.`] : []),
  ]
}

/**
 * Combines the variants of an option in several overloads, such as one for `true` and one for `false`.
 * @param {Option[]} variants
 */
function merged(variants) {
  const [first] = variants
  return {
    ...(variants.find(({ meaning }) => meaning !== '') ?? first),
    type: [...new Set(variants.map(({ type }) => type))].join(' or '),
    standard: variants.every(({ standard }) => standard === first.standard) ? first.standard : '',
  }
}

/** @param {Option} option */
const isGeneral = ({ path }) => Object.hasOwn(GENERAL, path)

/** @param {string[]} names */
const listed = (names) => Array.from(new Set(names), (name) => `\`${name}\``).join(', ')

/** @param {string} call */
const nameOf = (call) => call.slice(0, call.lastIndexOf('('))

/** @param {string} heading */
const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-')

/**
 * The default follows the description, because a column of its own would leave little width for either.
 * @param {Option[]} options
 */
function table(options) {
  const rows = options.map(({ path, type, standard, meaning }) => {
    const suffix =
      standard === 'required' ? '**Required.**' : standard && standard !== 'none' && `**Default:** ${standard}.`
    return [`\`${path}\``, type, `${meaning} ${suffix || ''}`].map((cell) => cell.replaceAll('|', '\\|').trim())
  })
  return aligned([['Option', 'Type', 'Description'], ...rows])
}
