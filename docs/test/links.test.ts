// Goal: no page has a broken link, including package READMEs as the registry shows them. Method: a Markdown parser
// extracts links and headings, and anchors are derived as on GitHub.

import { existsSync, readFileSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { packageFolders } from '@hearsay/bootstrap/package-folders.mjs'
import { sourceFiles } from '@hearsay/bootstrap/source-files.mjs'
import GithubSlugger from 'github-slugger'
import MarkdownIt from 'markdown-it'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const readme = pathToFileURL(join(root, 'tooling/release/readme.mjs')).href
const { withAbsoluteLinks }: { withAbsoluteLinks(text: string, directory: string, base: string): string } =
  await import(readme)
const files = sourceFiles(root)
const pages = files.filter((file) => file.endsWith('.md'))
const markdown = new MarkdownIt({ html: true })
const read = (file: string) => readFileSync(join(root, file), 'utf8')

function linksOf(text: string): string[] {
  const inline = markdown.parse(text, {}).flatMap(({ children }) => children ?? [])
  return inline.flatMap((token) => String(token.attrGet('href') ?? token.attrGet('src') ?? '') || [])
}

/** The anchors of a page's headings. */
function anchorsOf(file: string): Set<string> {
  const slugger = new GithubSlugger()
  const tokens = markdown.parse(read(file), {})
  return new Set(
    tokens.flatMap(({ type }, index) => {
      const heading = type === 'heading_open' ? tokens[index + 1]?.children : undefined
      return heading ? slugger.slug(heading.map(({ content }) => content).join('')) : []
    }),
  )
}

/** Describes why a link to a repository file is broken, or returns `undefined` if it is valid. */
function problemOf(path: string, anchor: string | undefined): string | undefined {
  const file = relative(root, path)
  if (!existsSync(path)) return `there is no ${file}`
  if (anchor === undefined) return undefined
  const page = statSync(path).isDirectory() ? join(file, 'README.md') : file
  return anchorsOf(page).has(anchor) ? undefined : `${page} has no heading #${anchor}`
}

describe('documentation links', () => {
  it.each(pages)('resolve in %s', (file) => {
    const problems = linksOf(read(file)).flatMap((link) => {
      // Skips external URLs and website paths, which begin with a slash.
      if (/^([a-z]+:|\/)/.test(link)) return []
      const [path = '', anchor] = decodeURI(link).split('#')
      return problemOf(path === '' ? join(root, file) : join(root, file, '..', path), anchor) ?? []
    })
    expect(problems).toEqual([])
  })
})

// Tests are excluded, because they also name pages that they create themselves.
it('in source files point to existing pages', () => {
  const sources = files.filter((file) => !/^(tests\/|pnpm-lock\.yaml$)|\.md$/.test(file))
  const named = new Set(sources.flatMap((file) => read(file).match(/docs\/[a-zA-Z0-9/_-]+\.(md|yaml|jsonl?)/g) ?? []))
  expect(named.size).toBeGreaterThan(10)
  expect([...named].filter((file) => !existsSync(join(root, file)))).toEqual([])
})

describe('package READMEs as published to the registry', () => {
  const directories = packageFolders(root)
  const base = 'https://example.org/hearsay/blob/main'

  it.each(directories.filter((name) => existsSync(join(root, name, 'README.md'))))(
    'have valid links in %s',
    (directory) => {
      const links = linksOf(withAbsoluteLinks(read(`${directory}/README.md`), directory, base))
      expect(links.filter((link) => !/^(https?:|#)/.test(link))).toEqual([])
      for (const link of links.filter((each) => each.startsWith(base))) {
        const [path = '', anchor] = link.slice(base.length + 1).split('#')
        expect(problemOf(join(root, path), anchor)).toBeUndefined()
      }
    },
  )
})
