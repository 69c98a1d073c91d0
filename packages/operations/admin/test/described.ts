// Validates responses against the OpenAPI document: status, content type, body and problem kind.
import { Ajv2020 } from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import { openapi } from '../src/openapi/document.ts'

interface Described {
  readonly responses: Readonly<Record<string, { readonly content?: Readonly<Record<string, object>> }>>
}

const ajv = new Ajv2020({ strict: false, allErrors: true })
addFormats.default(ajv)
ajv.addSchema({ $id: 'api', ...openapi })

const templates = Object.entries(openapi.paths).map(([path, item]) => ({
  path,
  item: item as unknown as Readonly<Record<string, Described>>,
  pattern: new RegExp(`^${path.replaceAll('.', '\\.').replace('{key}', '[^/]+')}$`),
}))

/** The method, path and status of every response validated so far. */
export const seen = new Set<string>()

/**
 * Throws unless the OpenAPI document describes this response. For pages and dskit routes, only problem responses are
 * validated.
 */
export async function expectDescribed(method: string, url: string, response: Response): Promise<void> {
  const type = (response.headers.get('content-type') ?? '').split(';')[0]!
  const pathname = new URL(url, 'http://127.0.0.1').pathname
  const found = templates.find(({ pattern }) => pattern.test(pathname))
  const operation = found?.item[method.toLowerCase().replace('head', 'get')]
  if (!found || !operation) {
    if (type === 'application/problem+json')
      await check('api#/components/schemas/Problem', response, `${method} ${url}`)
    return
  }
  const where = `${method} ${found.path} ${response.status}`
  const answer = operation.responses[response.status]
  if (!answer) throw new Error(`${where} is not described`)
  seen.add(where)
  if (method === 'HEAD' || !answer.content) return
  if (!answer.content[type]) throw new Error(`${where} is not described as ${type}`)
  if (!type.endsWith('json')) return
  const pointer = ['paths', found.path, method.toLowerCase(), 'responses', response.status, 'content', type, 'schema']
  const escaped = pointer.map((part) => encodeURIComponent(String(part).replaceAll('~', '~0').replaceAll('/', '~1')))
  await check(`api#/${escaped.join('/')}`, response, where)
}

async function check(reference: string, response: Response, where: string): Promise<void> {
  const validate = ajv.getSchema(reference) ?? ajv.compile({ $ref: reference })
  const text = await response.clone().text()
  // An error response to HEAD has no body.
  if (text === '' || validate(JSON.parse(text))) return
  throw new Error(`${where}: ${ajv.errorsText(validate.errors)} in ${text.slice(0, 500)}`)
}
