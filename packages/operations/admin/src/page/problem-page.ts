/** The page that a browser gets in place of a JSON problem response. */
import { type ProblemError, problemStatus, problemTitle } from '../http/requests.ts'
import { type Html, html, page, rootOf } from './html.ts'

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
${problem.kind === 'move-blocked' ? acceptLossForm(problem) : ''}${isForm ? html`<p><a href="?">Back to the form</a></p>` : ''}
</main>`,
  })
  for (const [name, value] of Object.entries(problem.headers)) headers.set(name, value)
  return new Response(body, { status: problemStatus(problem.kind), headers })
}

/** Offers to repeat a blocked removal with `acceptLoss`. */
const acceptLossForm = ({ details: { instance, force } }: ProblemError): Html =>
  html`<form method="post"><input type="hidden" name="force" value="${String(force)}">
<p><label><input type="checkbox" name="acceptLoss" value="true" required> These instances will not return. I accept the loss of the writes that only they have.</label></p>
<p><button name="forget" value="${String(instance)}">Forget ${String(instance)}</button></p>
</form>
`
