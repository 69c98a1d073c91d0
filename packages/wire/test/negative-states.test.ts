// Tests that push/pull entries with negative state numbers are encoded correctly.
import { expect, it } from 'vitest'
import type { NodeState } from '../src/messages.ts'
import { encodeStreamMessage, StreamReader } from '../src/stream.ts'

it.each([-1, -32, -33, -128, -129, -32_768, -32_769, -(2 ** 31), -(2 ** 31) - 1, 127, 128])(
  'a push/pull entry with the state %i is encoded correctly',
  (state) => {
    const node: NodeState = { name: 'a', address: null, port: 0, meta: null, incarnation: 1, state, versions: null }
    const reader = new StreamReader({ role: 'initiator' })
    reader.push(
      encodeStreamMessage({ type: 'push-pull', join: false, nodes: [node, node], userState: new Uint8Array(0) }),
    )
    const result = reader.next()
    if (result.kind !== 'message' || result.message.type !== 'push-pull') throw new Error(JSON.stringify(result))
    expect(Array.from(result.message.nodes, (each) => each.state)).toEqual([state, state])
  },
)
