// Runs a node during an outage of DNS, in namespaces from which no query can escape.
import { join } from 'node:path'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { expect, it } from 'vitest'

it('a node with a silent name server joins its IP seed, and its process exits right after leave()', async () => {
  const node = [process.execPath, '-C', '@hearsay/source']
  const program = join(import.meta.dirname, '../src/names/outage.ts')
  const result = JSON.parse(await run('unshare', ['--net', '--mount', ...node, program]))
  expect(result).toMatchObject({ members: 2, status: 0 })
  expect(result.queries).toBeGreaterThan(0)
  // A call of `dns.lookup` would hold the process for 8 s more.
  expect(result.exitMs).toBeLessThan(4000)
}, 60_000)
