/** The page that a browser gets in place of a JSON problem response. */
import { type ProblemError, problemStatus, problemTitle } from '../http/requests.ts'
import { html, page, rootOf } from './html.ts'

/** Renders a problem with its status and headers. A refused form links back to the page that contains it. */
export function problemPage(problem: ProblemError, request: Request): Response {
  const title = problemTitle(problem.kind)
  const isForm = request.method === 'POST'
  const { body, headers } = page({
    title,
    root: rootOf(request.url),
    body: html`<main>
<h1>${title}</h1>
<p role="alert">${problem.message}</p>
${isForm ? html`<p><a href="?">Back to the form</a></p>` : ''}
</main>`,
  })
  for (const [name, value] of Object.entries(problem.headers)) headers.set(name, value)
  return new Response(body, { status: problemStatus(problem.kind), headers })
}
