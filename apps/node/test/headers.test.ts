// Goal: the headers of `request`, `notify` and `ring.request` reach the handler, and invalid ones fail the call.
import { MAX_BODY_BYTES } from '@hearsay/messaging/src/wire/frames.ts'
import { describe, expect, it } from 'vitest'
import { cluster, soon } from './nodes.ts'

describe.each([
  ['another member', 'b'],
  ['the member itself', 'a'],
])('a call to %s', (_whom, to) => {
  async function pair() {
    const nodes = await cluster('a', 'b')
    const seen: unknown[] = []
    for (const node of nodes) node.handle('log', (_body, { headers }) => void seen.push(headers))
    return { a: nodes[0]!, seen }
  }

  it.each(['request', 'notify'] as const)(
    'made with %s() delivers the headers as they were at the time of the call',
    async (call) => {
      const { a, seen } = await pair()
      const headers = { 'X-Tenant': 'é' }
      const calls = [a[call](to, 'log', 1), a[call](to, 'log', 2, { headers }), a[call](to, 'log', 3, { headers: {} })]
      headers['X-Tenant'] = 'changed'
      await Promise.all(calls)
      await soon(() => expect(seen).toEqual([{}, { 'X-Tenant': 'é' }, {}]))
    },
  )

  it('delivers headers and a body that both have the maximum size', async () => {
    const { a, seen } = await pair()
    const headers = { a: 'x'.repeat(16 * 1024 - 1) }
    await a.request(to, 'log', new Uint8Array(MAX_BODY_BYTES), { headers })
    await a.notify(to, 'log', new Uint8Array(200_000), { headers, retain: true })
    await soon(() => expect(seen).toEqual([headers, headers]))
  })

  it.each(['request', 'notify'] as const)('made with %s() rejects invalid headers', async (call) => {
    const { a, seen } = await pair()
    const send = (headers: unknown) => a[call](to, 'log', 1, { headers: headers as never })
    await expect(send({ count: 1 })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
    await expect(send(null)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
    await expect(send({ a: 'x'.repeat(16 * 1024) })).rejects.toMatchObject({ code: 'TOO_LARGE' })
    expect(seen).toEqual([])
  })
})

it('ring.request sends its headers with every attempt', async () => {
  const [a, b] = await cluster('a', 'b')
  await b!.ring('workers').join()
  const answer = a!.ring('workers').request('key', 'tenant', 1, { headers: { tenant: 'acme' } })
  await soon(() => expect(b!.metrics().messaging.drops.has('NO_HANDLER')).toBe(true))
  b!.handle('tenant', (_body, { headers }) => headers?.tenant)
  expect(await answer).toBe('acme')
})
