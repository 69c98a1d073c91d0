// Goal: a trace continues into another process, and a released member keeps answering a traced caller.
// Method: this process calls bundled programs on loopback. Both sides have the OpenTelemetry SDK with an exporter in
// memory.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { context, propagation } from '@opentelemetry/api'
import { build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'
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

it.each([RELEASE])('release %s answers a traced caller that sends explicit headers', async (release) => {
  using old = await startMessenger('old', { release })
  using sdk = registerSdk()
  const a = await joinedTo((await old.state()).address)
  expect(await a.request('old', 'echo', 1, { headers: { tenant: 'acme' } })).toBe(1)
  expect([sdk.spans().map(({ kind }) => kind), (await old.state()).warnings]).toEqual([['CLIENT'], []])
})
