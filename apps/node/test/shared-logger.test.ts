import { createAdmin } from '@hearsay/admin'
import { shardedState } from '@hearsay/sharding'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, vi } from 'vitest'
import { createNode, type HearsayNode, type Logger } from '../src/index.ts'

type Provoke = (node: HearsayNode, options: { readonly logger?: Logger | false }) => Promise<void>

const loseState: Provoke = async (node, options) => {
  const methods = { add: (state: { count: number }) => ++state.count }
  const counters = await shardedState(node, 'counters', { ...options, load: () => ({ count: 0 }), methods })
  await counters.for('a').add()
  await node.leave()
}

const failRequest: Provoke = async (node, options) => {
  let started: HearsayNode | undefined
  const admin = createAdmin(() => started, { ...options, apiToken: 'unused' })
  started = node
  vi.spyOn(node, 'metrics').mockImplementation(() => expect.unreachable())
  await admin.fetch(new Request('http://localhost/metrics'))
  admin.close()
}

function loggerInto(codes: unknown[]): Logger {
  const warn: Logger['warn'] = (_message, fields) => void codes.push(fields?.code)
  return { debug() {}, info() {}, warn, error: warn }
}

describe.each([
  ['shardedState', loseState, 'HEARSAY_SHARDING_STATE_LOST'],
  ['createAdmin', failRequest, 'HEARSAY_HTTP_REQUEST_FAILED'],
])('%s', (_name, provoke, code) => {
  it.each(['node', 'own', 'none'] as const)(
    'logs only to the chosen logger, by default the node’s: %s',
    async (chosen) => {
      const codes = { node: [], own: [] }
      await using node = await createNode({ transport: memoryNetwork(), logger: loggerInto(codes.node) })
      await provoke(node, chosen === 'node' ? {} : { logger: chosen === 'own' && loggerInto(codes.own) })
      expect(codes).toEqual({ node: chosen === 'node' ? [code] : [], own: chosen === 'own' ? [code] : [] })
    },
  )
})
