import { InstanceDesc, RingDesc, ringDesc } from '@hearsay/ring'
import { expect, it } from 'vitest'
import type { KeyState } from '../src/backend.ts'
import { MAX_FOLLOWED_KEYS, Replica } from '../src/replica.ts'

const key = 'ring'
const stateOf = (id: string, revision: number): KeyState => ({
  key,
  revision,
  bytes: ringDesc.encode(RingDesc.single(id, new InstanceDesc({ id, timestamp: 1 }))),
})

function start() {
  const events: string[] = []
  const note = (event: string) => (): void => void events.push(event)
  const replica = new Replica({
    onChange: note('change'),
    onDeleted: note('deleted'),
    onInvalid: note('invalid'),
    onFull: note('full'),
  })
  return { replica, events, names: () => (replica.entries.get(key)?.lastGood?.state as RingDesc | undefined)?.names() }
}

it('the replica keeps a local write when a lagging watch reports an older revision', () => {
  const { replica, names } = start()
  replica.applyResponse(stateOf('written', 7), undefined)
  replica.applySnapshot({ key }, { revision: 6, states: [stateOf('older', 6)] }, false)
  expect(names()).toEqual(['written'])
})

it('the replica keeps a newer watched value when the response to a local write arrives late', () => {
  const { replica, names } = start()
  replica.applyWatched(stateOf('newer', 8))
  replica.applyResponse(stateOf('written', 7), undefined)
  expect(names()).toEqual(['newer'])
})

it('the replica accepts a lower revision from a read that started after its last update, as happens after a backup is restored', () => {
  const { replica, names } = start()
  replica.applyWatched(stateOf('lost', 100))
  replica.applyResponse(stateOf('restored', 3), replica.entries.get(key))
  expect(names()).toEqual(['restored'])
})

it('the replica reports one change when the watch echoes a local write', () => {
  const { replica, events } = start()
  replica.applyResponse({ ...stateOf('a', 2), isLowerBound: true }, undefined)
  replica.applyWatched(stateOf('a', 9))
  expect([events, replica.entries.get(key)?.state.revision]).toEqual([['change'], 9])
})

it('the replica keeps a requested ring when discovered rings exceed its capacity', () => {
  const { replica, names } = start()
  replica.request(key)
  for (let at = 0; at <= MAX_FOLLOWED_KEYS; at++) replica.applyWatched({ ...stateOf('a', 1), key: `ring-${at}` })
  replica.applyWatched(stateOf('requested', 1))
  expect(names()).toEqual(['requested'])
})

it('the replica discovers a ring in a key that held another value, without reporting that value as invalid', () => {
  const { replica, events, names } = start()
  replica.applyWatched({ key, revision: 1, bytes: Buffer.from('{}') })
  replica.applyWatched(stateOf('a', 2))
  expect([events, names()]).toEqual([['change'], ['a']])
})

it('the replica holds a bounded number of keys, and reports the overflow', () => {
  const { replica, events } = start()
  for (let at = 0; at <= MAX_FOLLOWED_KEYS; at++) replica.applyWatched({ ...stateOf('a', 1), key: `ring-${at}` })
  expect([replica.entries.size, events.at(-1)]).toEqual([MAX_FOLLOWED_KEYS, 'full'])
})
