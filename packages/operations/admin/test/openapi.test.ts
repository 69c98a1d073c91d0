// Tests that the OpenAPI document is valid and matches the router, and that described.ts detects responses that violate
// it.
import { Validator } from '@seriousme/openapi-schema-validator'
import { describe, expect, it } from 'vitest'
import { openapi } from '../src/openapi/document.ts'
import { expectDescribed } from './described.ts'
import { setUp } from './fake-node.ts'

describe('/api/v1/openapi.json', () => {
  it('is valid OpenAPI 3.1', async () => {
    const { call } = setUp()
    const document = (await (await call('/api/v1/openapi.json')).json()) as Record<string, unknown>
    expect(await new Validator().validate(document)).toEqual({ valid: true })
    expect(document.openapi).toMatch(/^3\.1/)
  })

  it('lists exactly the methods and paths of the router', async () => {
    const { call } = setUp()
    for (const [path, item] of Object.entries(openapi.paths)) {
      const described = ['get', 'put', 'post', 'delete'].filter((method) => method in item)
      const response = await call(path.replace('{key}', 'a'), { method: 'PATCH' })
      const allowed = (response.headers.get('allow') ?? '').toLowerCase().split(', ')
      expect([path, allowed.filter((method) => method !== 'head')]).toEqual([path, described])
    }
  })

  it('is used to validate every response in these tests', async () => {
    const answer = (body: unknown, status = 200) => Response.json(body, { status })
    await expectDescribed('GET', '/api/v1/members', answer({ members: [] }))
    await expect(expectDescribed('GET', '/api/v1/members', answer({ members: [{}] }))).rejects.toThrow('name')
    await expect(expectDescribed('GET', '/api/v1/members', answer({}, 201))).rejects.toThrow('not described')
    const problem = { type: 'urn:hearsay:problem:key-unknown', title: 't', status: 503, detail: 'd' }
    const headers = { 'content-type': 'application/problem+json' }
    const refusal = new Response(JSON.stringify(problem), { status: 503, headers })
    await expect(expectDescribed('GET', '/api/v1/members', refusal)).rejects.toThrow('type')
  })
})
