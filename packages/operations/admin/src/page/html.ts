/** HTML templates that escape every inserted string. */
import { createHash } from 'node:crypto'

/** A string of HTML that is inserted into templates without escaping. */
export class Html {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

type Insertion = string | number | Html | readonly Html[]

/** A template whose insertions are escaped, unless they are {@link Html} themselves. */
export const html = (strings: TemplateStringsArray, ...insertions: readonly Insertion[]): Html =>
  new Html(strings.reduce((text, string, index) => text + show(insertions[index - 1] ?? '') + string))

const show = (insertion: Insertion): string => {
  if (insertion instanceof Html) return insertion.text
  if (typeof insertion === 'object') return insertion.map((each) => each.text).join('')
  return escapeHtml(String(insertion))
}

/** Escapes text for use between tags and inside quoted attributes. */
export const escapeHtml = (text: string): string => text.replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`)

/** The content and options of an HTML page. */
interface PageParts {
  readonly title: string
  readonly body: Html
  /**
   * Relative path from the page to the handler's mount point. Links are relative so that any mount point works. Default
   * `''`.
   */
  readonly root?: string
  readonly script?: string
  readonly className?: string
}

/** Returns the relative path from the page at `url` to the handler's mount point. */
export const rootOf = (url: string): string => '../'.repeat(new URL(url).pathname.split('/').length - 2) || './'

/**
 * The script of the pages at the mount point. A framework may show the handler the path `/` for `/gossip`, where relative
 * links lead to the application. Only the browser knows the real path. It also removes the empty query of a sign-in.
 */
export const addFinalSlash =
  "{const{pathname:p,search:s,hash:h}=location;p.endsWith('/')?history.replaceState(null,'',p+s+h):location.replace(p+'/'+h)}"

/** Returns the source expression with which a content security policy allows an inline script or style. */
export const hashOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`

/** Renders a complete HTML page as a response. */
export function page({ title, body, root = '', script, className = 'plain' }: PageParts): Response {
  const isPlain = script === undefined
  const head = isPlain
    ? new Html('')
    : html`<script>${new Html(addFinalSlash)}</script>\n<script src="${root}${script}" type="module"></script>`
  const text = html`<!doctype html>
<html lang="en" class="${className}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
${head}
<link rel="stylesheet" href="${root}assets/page.css">
<link rel="icon" href="${root}assets/icon.svg" type="image/svg+xml">
</head>
<body>
${isPlain ? html`<nav><a href="${root || './'}">hearsay</a></nav>\n` : ''}${body}
</body>
</html>
`.text
  return new Response(text, {
    headers: {
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy': `default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; script-src 'self' ${hashOf(addFinalSlash)}`,
    },
  })
}

/** The heading of a column of forms. */
export const ACTIONS = 'Actions'

/**
 * Renders a table with headings. The columns whose indexes are in `numeric` are right-aligned. A table whose last
 * column has actions never scrolls: its text wraps, and in a narrow window each row becomes a block of labelled cells.
 */
export function table(
  caption: string,
  headings: readonly string[],
  rows: readonly (readonly (string | number | Html)[])[],
  numeric: readonly number[] = [],
): Html {
  const classOf = (index: number) => (numeric.includes(index) ? html` class="number"` : '')
  const hasActions = headings.at(-1) === ACTIONS
  const labelOf = (index: number) => (hasActions ? html` data-label="${headings[index] ?? ''}"` : '')
  const cell = (value: string | number | Html, index: number) =>
    html`<td${labelOf(index)}${classOf(index)}>${value}</td>`
  const head = (heading: string, index: number) => html`<th scope="col"${classOf(index)}>${heading}</th>`
  return html`<div class="framed" tabindex="0" role="group" aria-label="${caption}">
<table${hasActions ? html` class="with-actions"` : ''}>
<caption>${caption}</caption>
<thead><tr>${headings.map(head)}</tr></thead>
<tbody>
${rows.map((row) => html`<tr>${row.map(cell)}</tr>\n`)}</tbody>
</table>
</div>
`
}
