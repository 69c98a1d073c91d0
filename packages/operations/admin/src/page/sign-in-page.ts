/** The page for a browser that has not signed in. It loads no assets, because those need the token too. */
import { addFinalSlash, Html, hashOf, html, rootOf } from './html.ts'

const style =
  ':root{color-scheme:light dark;font:1rem/1.5 system-ui,sans-serif}main{max-width:32rem;margin:15vh auto;padding:1rem}form{display:flex;flex-wrap:wrap;align-items:end;gap:.75rem}label{display:grid;flex:1}input,button{box-sizing:border-box;min-height:44px;font:inherit;padding:.25rem .75rem}'

/** Returns the page to open after signing in, relative to the mount point. The query of a write is not repeated. */
export function destinationOf({ url, method }: Request): string {
  const { pathname, search } = new URL(url)
  return pathname.slice(1) + (method === 'GET' ? search : '')
}

/** Renders the sign-in form, with status 401, in place of the page at `url`. It leads to `next`. */
export function signInPage(url: string, next: string, problem?: string): Response {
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
<input type="hidden" name="next" value="${next}">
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
