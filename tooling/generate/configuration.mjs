// Generates docs/reference/configuration.md from the daemon's flag table: each setting with its three names, its
// defaults and its meaning. `npm run generate` writes the page; with `--check` it fails if the page is out of date.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { formatted } from './format.mjs'
import { importSource } from './source.mjs'

const page = join(root, 'docs', 'reference', 'configuration.md')
const introduction = `# Settings of hearsayd

[Configuration](../configuration.md) explains how flags, environment variables and YAML keys combine. This page is generated from the source by
\`npm run generate\`.`

const { flags, profileNames, defaultsOf, environmentName, yamlPath } = await importSource(
  'packages/config/src/flags',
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

/** A list, because the three names of a setting are too long to fit side by side in a table. */
function list(entries) {
  return entries.flatMap(([name, flag]) => [
    `- **\`-${name}\`**: ${flag.help}`,
    ...[
      ['Default', defaults(flag)],
      ['YAML', code(yamlPath(name, flag))],
      ['Variable', code(environmentName(name, flag))],
    ].flatMap(([label, text]) => (text === '' ? [] : `  - ${label}: ${text}`)),
  ])
}

function defaults(flag) {
  if (flag.isCommand) return ''
  const texts = defaultsOf(flag, profileNames)
  const shown = (text) => (text === '' ? 'none' : flag.defaultText === undefined ? `\`${text}\`` : text)
  if (texts.length === 1) return shown(texts[0].text)
  return texts.map(({ text, profiles }) => `${profiles.join(', ')}: ${shown(text)}`).join('; ')
}

function code(text) {
  return text === undefined ? '' : `\`${text}\``
}
