import { expect, it } from 'vitest'
import { StorePeers } from '../src/store-peers.ts'

it('a member that connects before its join event is a peer once it has joined', () => {
  let emit = (_event: unknown) => {}
  const memberlist = {
    name: 'a',
    on: (_type: string, listener: typeof emit) => {
      emit = listener
    },
  }
  // The connection is open, so sending on it does not report it again.
  const messaging = { isConnected: () => true, sendToStore: async () => {} }
  const peers = new StorePeers(memberlist as never, messaging as never, () => {}, undefined)
  peers.connected('b')
  emit({ type: 'join', member: { name: 'b', isSelf: false } })
  peers.close()
  expect(peers.names()).toEqual(['b'])
})
