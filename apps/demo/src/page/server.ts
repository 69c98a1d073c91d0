/** Serves the demo's page from the demo's own process, so that it outlives every member. */
import { ProblemError, pageIcon, protectedHandler, readJson, serveHttp } from '@hearsay/admin/internal'
import { parseAction, Refusal } from '../actions.ts'
import type { PageAccess } from '../cluster.ts'
import type { Controller } from '../controller.ts'
import { pageHtml, pageScript, pageStyle } from './generated/assets.ts'
import { demoJson } from './state.ts'

/** Maximum size of a request from the demo's page. */
const MAX_ACTION_BYTES = 4096

/** Listens on a free port. Resolves with a link that signs a browser in. */
export async function servePage(controller: Controller, { host, apiToken }: PageAccess): Promise<string> {
  const handler = protectedHandler(apiToken, {
    '/': { GET: () => asset(pageHtml, 'text/html') },
    '/page.js': { GET: () => asset(pageScript, 'text/javascript') },
    '/page.css': { GET: () => asset(pageStyle, 'text/css') },
    '/icon.svg': { GET: () => asset(pageIcon, 'image/svg+xml') },
    '/state': { GET: () => Response.json(demoJson(controller)) },
    '/actions': { POST: ({ req }) => perform(controller, req.raw) },
  })
  const { url } = await serveHttp(host, 0, handler)
  return `${url}/?token=${apiToken}`
}

async function perform(controller: Controller, request: Request): Promise<Response> {
  try {
    await controller.perform(parseAction(await readJson(request, MAX_ACTION_BYTES)))
    return new Response(null, { status: 204 })
  } catch (error) {
    throw error instanceof Refusal ? new ProblemError('request-invalid', error.message) : error
  }
}

const asset = (text: string, type: string): Response =>
  new Response(text, {
    headers: {
      'content-type': `${type}; charset=utf-8`,
      'content-security-policy': "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    },
  })
