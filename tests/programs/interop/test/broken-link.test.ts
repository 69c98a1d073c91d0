// Goal: `hearsay doctor` and the live page name a broken link until it heals. Method: three nodes on loopback, once
// with TLS. The transports of one pair refuse to dial each other.
import { createAdmin } from '@hearsay/admin'
import { verdict } from '@hearsay/admin/page/verdict.ts'
import type { OverviewJson } from '@hearsay/admin/src/overview/overview.ts'
import { createNode } from '@hearsay/node'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { type TlsOptions, tcpTransport } from '@hearsay/transport'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { expect, it, type TestContext } from 'vitest'
import { hearsay } from '../src/hearsay-command.ts'
import { withPatience } from '../src/patience.ts'

/** Starts a, b and c. Until `heal`, a and b cannot open streams to each other. */
async function brokenTrio({ onTestFinished }: TestContext, tls?: TlsOptions) {
  const refused = new Set<string>()
  const start = async (name: string) => {
    const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, ...(tls && { tls }) })
    const dial = transport.dial.bind(transport)
    transport.dial = (to, options) =>
      name !== 'c' && refused.has(to) ? Promise.reject(new Error('refused')) : dial(to, options)
    const { tuning } = withPatience<{ tuning?: object }>({})
    const node = await createNode({ name, transport, logger: false, ...(tuning && { tuning }) })
    onTestFinished(() => node.close())
    node.handle('echo', (body) => body)
    return node
  }
  const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')])
  refused.add(a.address).add(b.address)
  for (const node of [a, b]) await node.join([c.address])
  await waitFor('all know each other', () => [a, b, c].every((node) => node.members().length === 3))
  // The request fails if a search is backing off, because an earlier one began before b knew a.
  await waitFor('a request is relayed', async () => (await a.request('b', 'echo', 1).catch(() => 0)) === 1)
  await waitFor('both report the link', () => [a, b].every((node) => node.problems().length > 0))
  const heal = async (): Promise<void> => {
    refused.clear()
    await waitFor('the reports end', () => [a, b].every((node) => node.problems().length === 0))
  }
  return { a, b, c, heal }
}

it.concurrent('doctor and the live page name a broken link until it heals', async (context) => {
  const { a, b, c, heal } = await brokenTrio(context)
  const admin = createAdmin(a, { authorize: () => true })
  context.onTestFinished(() => admin.close())
  const page = async () => {
    const { node, members } = (await (
      await admin.fetch(new Request('http://127.0.0.1/api/v1/overview'))
    ).json()) as OverviewJson
    return verdict(node, members)
  }
  const doctor = async () => JSON.parse((await hearsay('doctor', '--json', '--timeout=30s', c.address)).out).findings
  expect(await doctor()).toMatchObject([
    { code: 'LINK_BROKEN', members: ['a', 'b'], details: [`a at ${a.address} and b at ${b.address}`] },
  ])
  await waitFor('the page names the link', async () => (await page()).detail.includes('link between a and b'))
  await heal()
  expect(await doctor()).toEqual([])
  // The page's overview is refreshed once a second.
  await waitFor('the page drops the link', async () => !(await page()).detail.includes('link'))
})

it.concurrent('a large request is relayed over TLS', async (context) => {
  const signer = await authority('relay')
  const { a, c } = await brokenTrio(context, { ...(await signer.issue({ name: 'member' })), ca: signer.cert })
  const body = 'abcdefg'.repeat(300_000)
  expect((await a.request('b', 'echo', body)) === body).toBe(true)
  expect(c.metrics().messaging.bytesRelayed).toBeGreaterThan(2 * body.length)
})
