// Generates docs/reference/configuration.md from the daemon's flag table: each setting with its names, its
// defaults and its meaning. `npm run generate` writes the page; with `--check` it fails if the page is out of date.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { formatted } from './format.mjs'
import { importSource } from './source.mjs'

const page = join(root, 'docs', 'reference', 'configuration.md')
const introduction = `# Settings of hearsayd

[Configuration](../configuration.md) explains how flags, environment variables and YAML keys combine. Their names follow from each other:
\`-memberlist.bind-port\` is \`HEARSAY_MEMBERLIST_BIND_PORT\` and \`memberlist.bind_port\`. A YAML key that differs is given in parentheses, and
† marks a flag without one. This page is generated from the source by \`npm run generate\`.`

const { flags, profileNames, defaultsOf, yamlPath } = await importSource(
  'packages/operations/config/src/flags',
  'flag.ts',
  'flags.ts',
  'profile-names.ts',
)
const text = formatted(`${introduction}\n\n${sections()}`)
if (!process.argv.includes('--check')) writeFileSync(page, text)
else if (readFileSync(page, 'utf8') !== text) {
  console.error('docs/reference/configuration.md is not what the source says: run npm run generate')
  process.exit(1)
} else console.log('docs/reference/configuration.md is what the source says')

function sections() {
  const entries = Object.entries(flags)
  const groups = [...new Set(entries.map(([, flag]) => flag.group))]
  return groups
    .map((group) => `## ${group}\n\n${list(entries.filter(([, flag]) => flag.group === group)).join('\n')}\n`)
    .join('\n')
}

/** A list, because the names and the descriptions are too long to fit side by side in a table. */
function list(entries) {
  return entries.map(([name, flag]) => {
    const standard = defaults(flag)
    return `- **\`-${name}\`**${yamlNote(name, flag)}: ${flag.help}.${standard && ` Default: ${standard}.`}`
  })
}

/** Names the YAML key unless it follows from the flag. */
function yamlNote(name, flag) {
  const path = yamlPath(name, flag)
  if (flag.isCommand || path === name.replaceAll('-', '_')) return ''
  return path === undefined ? ' †' : ` (\`${path}\`)`
}

/** Formats the default of the first profile, and then the exceptions. Returns `''` if there is none. */
function defaults(flag) {
  if (flag.isCommand) return ''
  const [usual, ...others] = defaultsOf(flag, profileNames)
  if (usual.text === '' && others.length === 0) return ''
  const shown = (text) => (text === '' ? 'none' : flag.defaultText === undefined ? `\`${text}\`` : text)
  return [shown(usual.text), ...others.map(({ text, profiles }) => `${shown(text)} under ${profiles.join(', ')}`)].join(
    '; ',
  )
}
