// Goal: a trace continues into another process, and a released member keeps answering a traced caller.
// Method: this process calls bundled programs on loopback. Both sides have the OpenTelemetry SDK with an exporter in
// memory.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '@hearsay/node'
import { context, propagation } from '@opentelemetry/api'
import { build } from 'esbuild'
import { expect, it, onTestFinished, vi } from 'vitest'
import { nightlyOnly } from '../../../vitest.runs.ts'
import { startMessenger } from '../src/messengers.ts'
import { registerSdk } from '../src/traced.ts'

async function joinedTo(address: string) {
  const node = await createNode({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0, join: [address], logger: false })
  onTestFinished(() => node.close())
  return node
}

it.for(['esm', 'cjs'] as const)('a trace continues in a process that is bundled as %s', async (format) => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-tracing-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const outfile = join(directory, format === 'esm' ? 'member.mjs' : 'member.cjs')
  const js = "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);"
  await build({
    entryPoints: [join(import.meta.dirname, '../src/traced-member.ts')],
    ...{ outfile, format, bundle: true, platform: 'node', conditions: ['@hearsay/source'] },
    ...(format === 'esm' && { banner: { js } }),
  })
  const child = spawn(process.execPath, [outfile], { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  using sdk = registerSdk()
  const a = await joinedTo(String(await once(child.stdout, 'data')).trim())
  const withUser = propagation.setBaggage(context.active(), propagation.createBaggage({ user: { value: 'ada' } }))
  expect(await context.with(withUser, () => a.request('b', 'user'))).toBe('ada')
  const [client] = sdk.spans()
  expect(client?.kind).toBe('CLIENT')
  expect(await a.request('b', 'spans')).toMatchObject([
    { kind: 'SERVER', traceId: client!.traceId, parentId: client!.spanId },
  ])
})

it.each([...nightlyOnly('addca39', 'ac46a89', '9c2d927', '8a3fc914', '459834f2'), 'c45f64cc'] as const)(
  'release %s answers a traced caller that sends explicit headers',
  async (release) => {
    using old = await startMessenger('old', { release })
    using sdk = registerSdk()
    const a = await joinedTo((await old.state()).address)
    expect(await a.request('old', 'echo', 1, { headers: { tenant: 'acme' } })).toBe(1)
    expect([sdk.spans().map(({ kind }) => kind), (await old.state()).warnings]).toEqual([['CLIENT'], []])
  },
)

it('release 46ded5b answers a traced caller, and never receives a call stripped of its explicit headers', async () => {
  using old = await startMessenger('old', { release: '46ded5b' })
  using sdk = registerSdk()
  const a = await joinedTo((await old.state()).address)
  const headers = { tenant: 'acme' }
  const large = new Uint8Array(200_000).fill(7)
  for (const _ of ['first calls', 'later calls']) {
    const outcomes = await Promise.allSettled([
      a.request('old', 'echo', 1),
      a.request('old', 'count', 2, { headers }),
      a.notify('old', 'count', 3, { headers }),
      a.notify('old', 'count', 4),
      a.request<Uint8Array>('old', 'echo', large).then((bytes) => Buffer.compare(bytes, large)),
    ])
    expect(outcomes.map((each) => (each.status === 'fulfilled' ? each.value : each.reason.code))).toEqual([
      1,
      'NOT_SUPPORTED',
      'NOT_SUPPORTED',
      undefined,
      0,
    ])
  }
  await vi.waitFor(async () => expect(await old.state()).toMatchObject({ notified: 2, warnings: [] }), 30_000)
  expect(sdk.spans().map(({ kind }) => kind)).toEqual(Array(10).fill('CLIENT'))
  a.handle('echo', (body) => body)
  expect(await old.request('a', 1, 10)).toEqual({ fine: 1 })
  expect(sdk.spans().at(-1)).toMatchObject({ kind: 'SERVER', parentId: undefined })
})
