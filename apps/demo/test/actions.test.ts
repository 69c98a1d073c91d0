// Tests that an invalid request of the page is refused with a message that names the fault.
import { expect, it } from 'vitest'
import { parseAction, Refusal } from '../src/actions.ts'

const settings = { replication: 'gossip', gossipIntervalMs: 0, gossipNodes: 1, pushPullIntervalMs: 3000 }
const ring = (changes: object) => ({ do: 'change-ring', member: 'ada', settings: { ...settings, ...changes } })

it.each([
  [null, 'must name an action'],
  [{ do: 'constructor' }, 'must name an action'],
  [{ do: 'kill' }, 'the member must'],
  [{ do: 'write', member: 'ada', key: '', value: 'x' }, 'the key must'],
  [{ do: 'write', member: 'ada', key: '\ud800', value: 'x' }, 'the key must'],
  [{ do: 'write', member: 'ada', key: 'k', value: 'x'.repeat(41) }, 'the value must'],
  [ring({ replication: 'post' }), 'replication must'],
  [ring({ gossipIntervalMs: 1 }), 'the gossip interval must'],
  [ring({ gossipNodes: 1.5 }), 'gossip nodes must'],
  [ring({ pushPullIntervalMs: '3000' }), 'the push/pull interval must'],
])('the action %j is refused', (body, message) => {
  expect(() => parseAction(body)).toThrow(Refusal)
  expect(() => parseAction(body)).toThrow(message)
})

it('an action keeps only its known fields', () => {
  expect(parseAction({ ...ring({ bindAddress: '127.0.0.2' }), other: 1 })).toEqual(ring({}))
})
