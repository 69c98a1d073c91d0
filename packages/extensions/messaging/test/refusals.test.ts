// Goal: every fault of a peer or an application is counted or yields a stable error code, and does not affect other
// members. Method: in-memory members, with handwritten bytes injected into their streams.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { MessagingCore } from '../src/calls/core.ts'
import type { RequestHandler } from '../src/calls/handlers.ts'
import { MAX_HANDLED_BYTES } from '../src/calls/handlers.ts'
import { MAX_BATCH_BYTES } from '../src/wire/batches.ts'
import { MAX_BODY_BYTES } from '../src/wire/frames.ts'
import { Members, text } from './members.ts'

let members: Members
let a: MessagingCore
let b: MessagingCore
beforeEach(() => {
  members = new Members()
  a = members.add('a')
  b = members.add('b')
})
afterEach(() => members.close())

const turns = async (count = 5) => {
  for (let turn = 0; turn < count; turn++) await new Promise((resolve) => setImmediate(resolve))
}
const uint32 = (value: number): number[] => [value >>> 24, value >>> 16, value >>> 8, value].map((byte) => byte & 255)
const frame = (kind: number, ...body: readonly number[]): number[] => [kind, ...uint32(body.length), ...body]
const plain = (...frames: readonly number[][]): Uint8Array =>
  Uint8Array.of(0, ...uint32(frames.flat().length), ...frames.flat())
const never: RequestHandler = () => new Promise<never>(() => {})

describe('invalid input from a member', () => {
  it.each([
    ['an oversized batch', Uint8Array.of(0, ...uint32(MAX_BATCH_BYTES + 1)), 'batch-too-large'],
    ['a batch of an unknown type', Uint8Array.of(9, ...uint32(0)), 'batch-malformed'],
    ['an encrypted batch without keys', Uint8Array.of(1, ...uint32(0)), 'encrypted'],
    ['a frame longer than its batch', plain([1, ...uint32(100), 0]), 'connection-malformed'],
    ['a text longer than its frame', plain(frame(4, 0, 0, 0, 1, ...uint32(9), 1)), 'connection-malformed'],
    ['an acknowledgement of unsent batches', plain(frame(6, ...uint32(7))), 'connection-malformed'],
    ['a frame of an unknown kind', plain(frame(200, 1, 2, 3)), 'frame-unknown'],
    ['an answer to an unknown request', plain(frame(3, ...uint32(7), 0)), 'answer-unknown'],
    [
      'a failure for an unknown request',
      plain(frame(4, ...uint32(7), ...uint32(0), ...uint32(0), ...uint32(0))),
      'answer-unknown',
    ],
  ])('%s is counted as a drop', async (_what, bytes, reason) => {
    const c = members.add('c')
    await Promise.all([a.send('b', text('first')), c.send('b', text('of c'))])
    members.links[0]!.far.arrive(bytes)
    await turns()
    expect(b.metrics().drops.get(reason)).toBe(1)
    await Promise.all([a.send('b', text('next')), c.send('b', text('of c'))])
    expect(members.received('b').length).toBe(4)
    // The connection to c is unaffected: it was never reopened.
    expect(members.links.filter(({ far }) => far.remote === 'c').length).toBe(1)
  })

  it("a stream that ends in the middle of a frame is counted as a drop, and fails the sender's call", async () => {
    await a.send('b', text('first'))
    const [{ near, far }] = members.links as [(typeof members.links)[0]]
    const [whole] = [plain(frame(1, 0, 65, 65, 65))]
    far.arrive(whole.subarray(0, whole.length - 1))
    await turns()
    far.stalled = true
    const lost = a.send('b', text('lost'))
    await turns()
    members.unreachable.add('b')
    near.destroy()
    await expect(lost).rejects.toMatchObject({ code: 'CONNECTION_LOST' })
    await turns()
    expect(b.metrics().drops.get('batch-unfinished')).toBe(1)
    expect(members.received('b')).toEqual([['a', 'first']])
  })
})

describe('bodies and names that are too long', () => {
  it('are rejected before they are sent', async () => {
    const body = { format: 0, bytes: new Uint8Array(MAX_BODY_BYTES + 1) }
    await expect(a.send('b', body)).rejects.toMatchObject({ code: 'TOO_LARGE' })
    await expect(a.request('b', 'x', body)).rejects.toMatchObject({ code: 'TOO_LARGE' })
    for (const name of ['', 'x'.repeat(256)]) {
      await expect(a.request('b', name, text(''))).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
      await expect(a.notify('b', name, text(''))).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
    }
    expect(members.links.length).toBe(0)
  })

  it('are rejected as answers without closing the connection', async () => {
    b.handle('much', () => ({ format: 0, bytes: new Uint8Array(MAX_BODY_BYTES + 1) }))
    await expect(a.request('b', 'much', text(''))).rejects.toMatchObject({ code: 'TOO_LARGE' })
    await a.send('b', text('x'))
    expect(members.links.length).toBe(1)
  })
})

describe('a handler', () => {
  it.each([undefined, 'text', { format: 0 }])('that returns %s fails the request', async (answer) => {
    b.handle('wrong', () => answer as never)
    await expect(a.request('b', 'wrong', text(''))).rejects.toMatchObject({ code: 'HANDLER_FAILED' })
    await expect(b.request('b', 'wrong', text(''))).rejects.toMatchObject({ code: 'HANDLER_FAILED' })
    expect(b.metrics().drops.get('HANDLER_FAILED')).toBe(2)
  })

  it('that never finishes causes a timeout for both local and remote callers', async () => {
    b.handle('never', never)
    for (const each of [a, b])
      await expect(each.request('b', 'never', text(''), { timeoutMs: 10 })).rejects.toMatchObject({ code: 'TIMEOUT' })
  })

  it('that never finishes accepts only a bounded number of requests', async () => {
    b.handle('never', never)
    const part = text('x'.repeat(MAX_HANDLED_BYTES / 16))
    // Fills half of the handlers' memory limit, allowing for each call's overhead.
    for (let index = 0; index < 8; index++) void b.request('b', 'never', part).catch(() => {})
    const code = await a.request('b', 'never', part).catch((error) => error.code)
    expect(code).toBe('TOO_MANY_REQUESTS')
    expect(b.metrics().drops.get('TOO_MANY_REQUESTS')).toBe(1)
  })
})

it('an aborted message settles exactly once, whatever its delivery result', async () => {
  await a.send('b', text('first'))
  members.links[0]!.far.stalled = true
  const ends: string[] = []
  const call = (name: string) => ({
    isMessage: true,
    resolve: () => void ends.push(name),
    reject: ({ code }: { readonly code: string }) => void ends.push(`${name} ${code}`),
  })
  const abort = new AbortController()
  a.post('b', text('x'), call('confirmed'), abort.signal)
  a.post('nobody', text('x'), call('refused'), abort.signal)
  abort.abort()
  members.links[0]!.far.stalled = false
  members.links[0]!.far.deliver()
  await a.send('b', text('last'))
  await turns()
  expect(ends).toEqual(['confirmed ABORTED', 'refused ABORTED'])
  expect(a.metrics().failures).toEqual(new Map([['ABORTED', 2]]))
})

describe('encryption keys that are removed while a connection is open', () => {
  it('close the connection, and batches encrypted with them are dropped and counted', async () => {
    const [old, next] = [new Uint8Array(16).fill(1), new Uint8Array(16).fill(2)]
    members.keys = [old]
    const [c, d] = [members.add('c'), members.add('d')]
    await c.send('d', text('first'))
    const ring = members.all.get('d')!.host.encryption.keyring
    ring.add(next)
    ring.use(next)
    ring.remove(old)
    await expect(c.send('d', text('old'))).rejects.toMatchObject({ code: 'CONNECTION_LOST' })
    // The sender tries three connections.
    expect(d.metrics().drops.get('decrypt-failed')).toBe(3)
    expect(members.received('d')).toEqual([['c', 'first']])
  })
})

describe('closing', () => {
  it('rejects all pending calls, even when close() is called from a listener', async () => {
    await a.send('b', text('first'))
    members.links[0]!.far.stalled = true
    b.handle('never', never)
    const waiting = [a.send('b', text('x')), a.request('b', 'never', text('')), a.send('c', text('x'))]
    const outcomes = Promise.all(waiting.map((each) => each.catch(({ code }) => code)))
    a.close()
    expect(await outcomes).toEqual(['CLOSED', 'CLOSED', 'CLOSED'])
    await expect(a.send('b', text('x'))).rejects.toMatchObject({ code: 'CLOSED' })

    let last: Promise<unknown> | undefined
    const heard: string[] = []
    const c = members.add('c', {
      onMessages: (messages) => {
        heard.push(Buffer.from(messages.next()!).toString())
        last = c.send(messages.member, text('from inside')).catch(({ code }) => code)
        c.close()
      },
    })
    void Promise.all([b.send('c', text('one')), b.send('c', text('two'))]).catch(() => {})
    await expect.poll(() => last).toBeDefined()
    expect(await last).toBe('CLOSED')
    expect(heard).toEqual(['one'])
  })
})

it('a caller may modify its buffer as soon as a call returns, even from within a callback', async () => {
  const bytes = Buffer.from('first')
  const sent = [a.send('b', { format: 0, bytes })]
  bytes.write('other')
  sent.push(a.send('b', { format: 0, bytes }))
  await Promise.all(sent)
  b.handle('twice', (_body, { from }) => {
    for (const each of ['third', 'forth']) {
      bytes.write(each)
      sent.push(b.send(from, { format: 0, bytes }))
    }
    bytes.write('wrong')
    return text('')
  })
  await a.request('b', 'twice', text(''))
  await Promise.all(sent)
  expect(members.received('a').map(([, each]) => each)).toEqual(['third', 'forth'])
  expect(members.received('b').map(([, each]) => each)).toEqual(['first', 'other'])
})

it('a listener that throws does not close the connection, and is notified when the last connection closes', async () => {
  const seen: boolean[] = []
  const faults: unknown[] = []
  const c = members.add('c', {
    onConnected: (_member, isConnected) => {
      seen.push(isConnected)
      throw new Error('of a listener')
    },
    onFault: (error) => faults.push(error),
  })
  await c.send('b', text('x'))
  expect(seen).toEqual([true])
  members.links[0]!.far.destroy()
  await expect.poll(() => seen).toEqual([true, false])
  expect([faults.length, c.metrics().drops.get('listener-failed')]).toEqual([2, 2])
})

it('an asynchronous listener that rejects is counted, and does not crash the process', async () => {
  const faults: unknown[] = []
  members.add('c', { onMessages: () => Promise.reject('of a listener'), onFault: (error) => faults.push(error) })
  await a.send('c', text('x'))
  expect(faults).toEqual(['of a listener'])
})
