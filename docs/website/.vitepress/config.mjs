// The site is built from the unmodified Markdown files, so it matches what the repository shows.

import { existsSync } from 'node:fs'
import { dirname, join, posix, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageFolders } from '@hearsay/bootstrap/package-folders.mjs'

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..', '..')
/**
 * URL of the repository, such as https://github.com/OWNER/hearsay. Without it, links to source files show only the
 * path.
 */
const repository = process.env.HEARSAY_REPOSITORY?.replace(/\/$/, '')

/** The build for the layout test skips the search index and syntax colours, which are slow and move no text. */
const isLayoutOnly = process.argv.includes('--mpa')

const page = (text, link) => ({ text, link: `/${link}` })
/** The ten pages for a new user, in reading order. */
const start = [
  page('Install', 'install'),
  page('Getting started', 'getting-started'),
  page('Members', 'members'),
  page('Shared state', 'shared-state'),
  page('Rings', 'rings'),
  page('Which call do I use?', 'which-call'),
  page('Testing an application', 'testing'),
  page('Guarantees', 'guarantees'),
  page('Deployment', 'deployment'),
  page('Security', 'security'),
]
const daemon = [page('Configuring the daemon', 'configuration'), page('Mimir, Loki, Tempo, Serf', 'go-programs')]
const builtOnCore = [
  page('Messages and requests', 'messages'),
  page('Streams', 'streams'),
  page('Topics', 'topics'),
  page('Typed contracts', 'contracts'),
  page('Presence', 'presence'),
  page('A replicated map', 'map'),
  page('Replicated writes', 'replicated-writes'),
  page('A replicated store', 'replicated-store'),
  page('Leases', 'leases'),
  page('Sharded state', 'sharding'),
  page('Write your own save', 'custom-storage'),
  page('Rings in etcd or Consul', 'ring-stores'),
]
const application = [
  page('Frameworks and test runners', 'frameworks'),
  page('Recipes', 'recipes'),
  page('Composing a member', 'composing'),
  page('How changes spread', 'how-changes-spread'),
]
const operation = [
  page('Observability', 'observability'),
  page('Troubleshooting', 'troubleshooting'),
  page('Upgrading', 'upgrading'),
  page('Compatibility', 'compatibility'),
  page('Performance', 'performance'),
]
const reference = [
  page('Glossary', 'glossary'),
  page('Options', 'reference/options'),
  page('hearsayd settings', 'reference/configuration'),
  page('Errors and warnings', 'reference/errors'),
  page('Message delivery', 'reference/delivery'),
  page('Store semantics', 'reference/store'),
  page('Membership semantics', 'reference/membership'),
  page('Ring semantics', 'reference/rings'),
  page('Protocol', 'reference/protocol'),
  page('All reference pages', 'reference/'),
  { text: 'API reference', link: '/api/', target: '_blank' },
]
const packages = packageFolders(root).flatMap((folder) =>
  folder === 'apps/demo' ? [] : page(`@hearsay/${posix.basename(folder)}`, folder),
)

/** The site route of a repository file, or `undefined` if the file is not a page. */
function route(file) {
  const readme = /^(packages(?:\/(?:extensions|operations|support))?|apps|examples)\/([^/]+)(\/README\.md)?$/.exec(file)
  if (readme) return `/${readme[1]}/${readme[2]}`
  const name = /^docs\/(?!contributing\/)(.+)\.md$/.exec(file)?.[1]
  return name && `/${name.replace(/(^|\/)README$/, '$1index')}`
}

/**
 * Rewrites repository-relative links: pages to site routes, other files to the repository. A missing target fails the
 * build.
 */
function repositoryLinks(md) {
  const plain =
    md.renderer.rules.link_open ?? ((tokens, index, options, _env, self) => self.renderToken(tokens, index, options))
  md.renderer.rules.link_open = (tokens, index, options, env, self) => {
    const href = tokens[index].attrGet('href') ?? ''
    if (!/^([a-z]+:|#|\/)/.test(href)) {
      const [path, hash] = decodeURI(href).split('#')
      const file = relative(root, join(dirname(env.realPath ?? env.path), path))
      if (!existsSync(join(root, file))) throw new Error(`${env.relativePath}: there is no ${file}`)
      const target = route(file)?.replace(/\/index$/, '/') ?? (repository && `${repository}/blob/main/${file}`)
      if (target) tokens[index].attrSet('href', hash ? `${target}#${hash}` : target)
      else tokens[index].attrs = [['title', `${file}, in the repository`]]
    }
    return plain(tokens, index, options, env, self)
  }
}

/** Pages are outside this directory but compile to modules that import vue, so resolve vue from here. */
const vueFromHere = {
  name: 'vue-from-here',
  enforce: 'pre',
  resolveId(id, importer) {
    const isPage = importer?.endsWith('.md') && !importer.startsWith(import.meta.dirname)
    return isPage && /^vue(\/|$)/.test(id)
      ? this.resolve(id, join(import.meta.dirname, 'config.mjs'), { skipSelf: true })
      : undefined
  },
}

/** Inline code with a longer run of non-space characters may also wrap at its punctuation. */
const MAX_UNBROKEN_CHARACTERS = 24

/** Controls where inline code wraps. A browser would split a flag at any hyphen, and never split a long call. */
function codeWrapping(md) {
  const whole = (part) => md.utils.escapeHtml(part).replace(/^.*-.*$/, '<span>$&</span>')
  const wrap = (word) =>
    (word.length > MAX_UNBROKEN_CHARACTERS ? word.split(/(?<=\w[/,=<{])|(?<=[\w)]\.)(?=[a-z]{3})/i) : [word])
      .map(whole)
      .join('<wbr>')
  md.renderer.rules.code_inline = (tokens, index) => `<code v-pre>${tokens[index].content.replace(/\S+/g, wrap)}</code>`
}

const plainCode = (code) => `<pre v-pre><code>${code.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</code></pre>`

/** Tables get the width of the outline column, so the outline is a menu at every width. On phones, tables scroll. */
const style = `
@media (min-width: 768px) {
  .vp-doc :not(pre) > code > span { white-space: nowrap; }
  .vp-doc table:has(th:nth-child(3)) :is(th, td) { padding: 8px 10px; }
  .vp-doc table:has(th:nth-child(5)) :is(th, td) { padding: 6px; font-size: 13px; }
}
@media (min-width: 1280px) {
  #app .VPLocalNav:not(.empty) { display: block; }
}`

export default {
  title: 'hearsay',
  description: 'Cluster membership, a replicated key-value store, hash rings and messaging for Node.js',
  srcDir: '../..',
  srcExclude: ['*.md', 'docs/{website,contributing}/**', '{.changeset,tests,tooling}/**', '**/CHANGELOG.md'],
  rewrites: (file) => `${(route(file) ?? file).replace(/^\//, '').replace(/\.md$/, '')}.md`,
  outDir: './dist',
  head: [['style', {}, style]],
  cleanUrls: true,
  lastUpdated: false,
  markdown: {
    // The pages link to headings by GitHub's anchors, which drop punctuation instead of replacing it with dashes.
    anchor: {
      slugify: (heading) =>
        heading
          .toLowerCase()
          .replace(/[^\p{L}\p{N}_ -]/gu, '')
          .replaceAll(' ', '-'),
    },
    config: (md) => md.use(repositoryLinks).use(codeWrapping),
    ...(isLayoutOnly && { highlight: plainCode }),
  },
  ignoreDeadLinks: [/^\/api\//],
  vite: { publicDir: join(root, 'docs', 'pictures'), plugins: [vueFromHere] },
  themeConfig: {
    aside: false,
    search: isLayoutOnly ? undefined : { provider: 'local' },
    nav: [
      { text: 'Start', link: '/getting-started' },
      { text: 'Configuration', link: '/configuration' },
      { text: 'API', link: '/api/', target: '_blank' },
    ],
    sidebar: [
      { text: 'Start here', items: start },
      { text: 'The daemon and Go programs', items: daemon },
      { text: 'Built on the core', items: builtOnCore },
      { text: 'In your application', items: application },
      { text: 'Operations', items: operation },
      { text: 'Reference', items: reference },
      { text: 'Packages', items: packages, collapsed: true },
    ],
    ...(repository ? { socialLinks: [{ icon: 'github', link: repository }] } : {}),
  },
}
