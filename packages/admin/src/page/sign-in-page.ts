/** The page for a browser that has not signed in. It loads no assets, because those need the token too. */
import { createHash } from 'node:crypto'
import { Html, html, rootOf } from './html.ts'

const style =
  ':root{color-scheme:light dark;font:1rem/1.5 system-ui,sans-serif}main{max-width:32rem;margin:15vh auto;padding:1rem}input,button{font:inherit;padding:.25rem .5rem}'

/**
 * A framework may show the handler the path `/` for `/gossip`, where relative links lead to the application. Only the
 * browser knows the real path.
 */
const addFinalSlash = "location.pathname.endsWith('/')||location.replace(location.pathname+'/')"

const hashOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`

/** Renders the sign-in form, with status 401, in place of the page at `url`. */
export function signInPage(url: string, problem?: string): Response {
  const isRoot = new URL(url).pathname === '/'
  // Without an action, a form posts to its own page, even if that lacks the final slash and scripts are disabled.
  const action = isRoot ? '' : html` action="${rootOf(url)}"`
  const { text } = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Sign in to hearsay</title>
<style>${new Html(style)}</style>
${isRoot ? html`<script>${new Html(addFinalSlash)}</script>` : ''}
</head>
<body>
<main>
<h1>Sign in to hearsay</h1>
${problem === undefined ? '' : html`<p role="alert"><strong>${problem}</strong></p>`}
<form method="post"${action}>
<label>API token <input type="password" name="token" required autofocus></label>
<button>Sign in</button>
</form>
<p>The token of <code>hearsayd</code> is in the file that its ready line names as <code>tokenFile</code>. The token of an application is the <code>apiToken</code> that it passes to <code>createAdmin</code>. The demo prints a link that contains its token.</p>
</main>
</body>
</html>
`
  return new Response(text, {
    status: 401,
    headers: {
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy': `default-src 'none'; style-src ${hashOf(style)}; script-src ${hashOf(addFinalSlash)}; base-uri 'none'; form-action 'self'; frame-ancestors 'none'`,
      'www-authenticate': 'Bearer',
    },
  })
}
