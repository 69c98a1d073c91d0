/** The page for a browser that has not signed in. It loads no assets, because those need the token too. */
import { createHash } from 'node:crypto'
import { Html, html, rootOf } from './html.ts'

const style =
  ':root{color-scheme:light dark;font:1rem/1.5 system-ui,sans-serif}main{max-width:32rem;margin:15vh auto;padding:1rem}input,button{font:inherit;padding:.25rem .5rem}'

/** Renders the sign-in form, with status 401, in place of the page at `url`. */
export function signInPage(url: string, problem?: string): Response {
  const root = rootOf(url)
  const { text } = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Sign in to hearsay</title>
<style>${new Html(style)}</style>
</head>
<body>
<main>
<h1>Sign in to hearsay</h1>
${problem === undefined ? '' : html`<p role="alert"><strong>${problem}</strong></p>`}
<form method="post" action="${root}">
<label>API token <input type="password" name="token" required autofocus></label>
<button>Sign in</button>
</form>
<p>The token of <code>hearsayd</code> is in the file that its ready line names as <code>tokenFile</code>. The token of an application is the <code>apiToken</code> that it passes to <code>createAdmin</code>. The demo prints a link that contains its token.</p>
</main>
</body>
</html>
`
  const styleHash = createHash('sha256').update(style).digest('base64')
  return new Response(text, {
    status: 401,
    headers: {
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy': `default-src 'none'; style-src 'sha256-${styleHash}'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'`,
      'www-authenticate': 'Bearer',
    },
  })
}
