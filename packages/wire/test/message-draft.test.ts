// Tests that the fields omitted from a message draft get their default values.
import { expect, it } from 'vitest'
import type { MessageDraft, PacketMessage } from '../src/messages.ts'
import { decodePacket, encodePacket, openPacket, Part, sealPacket } from '../src/packet.ts'

const versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCurrent: 2,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
}
const noSource = { sourceAddress: null, sourcePort: 0, sourceNode: '' }
const target = Uint8Array.of(10, 0, 0, 1)

it.each<[MessageDraft, Partial<PacketMessage>]>([
  [{ type: 'ping', seqNo: 1, node: 'a' }, noSource],
  [
    { type: 'ping', seqNo: 1, node: 'a', sourceNode: 'b' },
    { ...noSource, sourceNode: 'b' },
  ],
  [
    { type: 'indirect-ping', seqNo: 1, node: 'a', target, port: 7946 },
    { ...noSource, nack: false },
  ],
  [{ type: 'ack', seqNo: 1 }, { payload: null }],
  [{ type: 'alive', node: 'a', incarnation: 1, address: target, port: 7946, versions }, { meta: null }],
  [{ type: 'nack', seqNo: 1 }, {}],
])('the message draft %j is sent with defaults for its omitted fields', (draft, rest) => {
  const opened = openPacket(sealPacket(encodePacket([Part.of(draft)])))
  if (!opened.ok) throw new Error(opened.drop.detail)
  expect(decodePacket(opened.payload).messages).toEqual([{ ...draft, ...rest }])
})
