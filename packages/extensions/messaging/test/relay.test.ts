// Goal: a relay serves only live members, and stays within its limits whatever they send. Method: one member with
// scripted peers.
import type { StreamHandler, TransportStream } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { expect, it, onTestFinished } from 'vitest'
import { MessagingCore } from '../src/calls/core.ts'
import type { MessagingHost } from '../src/sessions/host.ts'
import { MAX_RELAYED_CONNECTIONS, MAX_RELAYED_CONNECTIONS_PER_MEMBER } from '../src/sessions/relaying/relay.ts'
import { MAX_OPENING_HOPS } from '../src/sessions/relaying/router.ts'

// The handshake bytes follow docs/contributing/wire-formats.md.
const hopHello = Buffer.alloc(17, 0x81)
const hello = Buffer.concat([Buffer.of(1), Buffer.alloc(24), Buffer.of(2 | 4 | 32 | 64)])
const connect = (name: string) => Buffer.concat([Buffer.of(1, hello.length), hello, Buffer.from(name)])
const incoming = (name: string) => Buffer.concat([Buffer.of(2, hello.length), hello, Buffer.from(name)])
const accept = Buffer.concat([Buffer.of(3), hello])
const confirm = Buffer.of(4)
const data = (sizeBytes: number) => Buffer.alloc(1 + sizeBytes, 5)
const credit = (sizeBytes: number) => Buffer.of(6, 0, sizeBytes >> 16, sizeBytes >> 8, sizeBytes)

const settled = () => new Promise((resolve) => setImmediate(resolve))

/** A scripted peer at the remote end of a relay stream. */
class Far implements TransportStream {
  readonly remote = 'far'
  readonly frames: Buffer[] = []
  isClosed = false
  #handler!: StreamHandler

  send(...frames: Buffer[]): this {
    for (const frame of frames) {
      const header = Buffer.alloc(5)
      header.writeUInt32BE(frame.length, 1)
      this.#handler.onData(Buffer.concat([header, frame]))
    }
    return this
  }

  receive(handler: StreamHandler): void {
    this.#handler = handler
  }

  write(batch: Uint8Array): void {
    this.frames.push(Buffer.from(batch.subarray(5)))
  }

  end(): void {}

  destroy(): void {
    if (!this.isClosed) queueMicrotask(() => this.#handler?.onClose(new Error('destroyed')))
    this.isClosed = true
  }
}

function startRelay() {
  const dialled: { readonly member: string; readonly stream: Far }[] = []
  const timers = new Set<() => void>()
  let handler!: Parameters<MessagingHost['acceptMembers']>[0]
  const host: MessagingHost = {
    name: 'self',
    label: '',
    encryption: { keyring: new Keyring([]) },
    members: () => [],
    member: (name) => (name.length > 4 ? undefined : { name, address: name, status: name === 'dead' ? name : 'alive' }),
    acceptMembers: (given) => {
      handler = given
    },
    dialMember: async (member, ownHello) => {
      const connection = { member, hello: hopHello, ownHello, stream: new Far() }
      dialled.push(connection)
      return connection
    },
  }
  const arm = (_: number, run: () => void) => {
    timers.add(run)
    return () => void timers.delete(run)
  }
  const messaging = new MessagingCore(host, { system: { now: () => 0, arm, afterIo: queueMicrotask } })
  onTestFinished(() => messaging.close())
  const hopFrom = (member: string): Far => {
    const stream = new Far()
    handler.opened({ member, hello: hopHello, ownHello: hopHello, stream })
    return stream
  }
  return {
    messaging,
    dialled,
    hopFrom,
    drops: () => Object.fromEntries(messaging.metrics().drops),
    async fireTimers() {
      for (const run of [...timers]) if (timers.delete(run)) run()
      await settled()
    },
    async relayed() {
      const origin = hopFrom('a').send(connect('b'))
      await settled()
      const target = dialled[0]!.stream.send(accept)
      return { origin: origin.send(confirm), target }
    },
  }
}

it('a relay identifies the origin to the target, and forwards frames in both directions', async () => {
  const { relayed, messaging } = startRelay()
  const { origin, target } = await relayed()
  origin.send(data(3))
  target.send(data(4), credit(259))
  expect(target.frames).toEqual([incoming('a'), confirm, data(3)])
  expect(origin.frames).toEqual([accept, data(4), credit(259)])
  expect(messaging.metrics()).toMatchObject({ relayedConnections: 1, bytesRelayed: 7 })
})

it.each([
  ['an address as the target', 'a', connect('127.0.0.1:1')],
  ['a dead target', 'a', connect('dead')],
  ['the relay as the target', 'a', connect('self')],
  ['the origin as the target', 'a', connect('a')],
  ['an origin that is not a member', 'stranger', connect('b')],
  ['an offer from a relay that is not a member', 'stranger', incoming('b')],
  ['an offer of an origin that is not a member', 'a', incoming('stranger')],
])('a relay rejects %s without dialling', async (_, from, frame) => {
  const { hopFrom, dialled, drops } = startRelay()
  const hop = hopFrom(from).send(frame)
  await settled()
  expect([hop.isClosed, dialled, drops()]).toEqual([true, [], { 'relay-unknown-member': 1 }])
})

it.each([
  ['large frames beyond the window', Array(4).fill(data(65_536)), 3, 'relay-window-exceeded'],
  ['empty frames beyond the window', Array(1025).fill(data(0)), 1024, 'relay-window-exceeded'],
  ['an oversized frame', [data(65_537)], 0, 'relay-malformed'],
  ['credit for unsent data', [credit(1)], 0, 'relay-malformed'],
  ['a request for a further hop', [connect('c')], 0, 'relay-malformed'],
])('a relay closes the streams to both members after %s', async (_, frames, forwardedCount, reason) => {
  const { relayed, drops, messaging } = startRelay()
  const { origin, target } = await relayed()
  origin.send(...frames)
  await settled()
  expect(target.frames.slice(2)).toHaveLength(forwardedCount)
  expect([origin.isClosed, target.isClosed, drops()]).toEqual([true, true, { [reason]: 1 }])
  expect(messaging.metrics().relayedConnections).toBe(0)
})

it.each([
  ['for one member', MAX_RELAYED_CONNECTIONS_PER_MEMBER, () => 'a'],
  ['in total', MAX_RELAYED_CONNECTIONS, (index: number) => `m${index}`],
])('a relay limits the relayed connections %s', async (_, limit, originOf) => {
  const { hopFrom, drops, dialled } = startRelay()
  for (let index = 0; index <= limit; index++) hopFrom(originOf(index)).send(connect('b'))
  await settled()
  expect([dialled.length, drops()]).toEqual([limit, { 'relay-full': 1 }])
})

it('a relay limits the streams with an incomplete handshake, and closes them after a timeout', async () => {
  const { hopFrom, drops, fireTimers } = startRelay()
  for (let index = 0; index <= MAX_OPENING_HOPS; index++) hopFrom('a')
  await fireTimers()
  expect(drops()).toEqual({ 'relay-full': 1, 'relay-timeout': MAX_OPENING_HOPS })
})

it('a relay closes a connection when its idle timeout expires', async () => {
  const { relayed, fireTimers } = startRelay()
  const { origin, target } = await relayed()
  await fireTimers()
  expect(origin.isClosed).toBe(false)
  await fireTimers()
  expect([origin.isClosed, target.isClosed]).toEqual([true, true])
})
