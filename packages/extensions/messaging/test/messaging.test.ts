import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { MessagingCore } from '../src/calls/core.ts'
import type { RequestHandler } from '../src/calls/handlers.ts'
import { MAX_UNCONFIRMED_BYTES } from '../src/sessions/connection.ts'
import { MAX_WAITING_BYTES } from '../src/sessions/outbox.ts'
import { each, Members, text, textOf } from './members.ts'

let members: Members
beforeEach(() => {
  members = new Members()
})
afterEach(() => members.close())

/** Stops the receiver of a link from reading, and waits for the calls of this turn to be written to it. */
async function stallUntilWritten(index: number): Promise<void> {
  const link = members.links[index]!
  link.far.stalled = true
  await expect.poll(() => link.far.unreadCount).toBeGreaterThan(0)
}

describe('messages', () => {
  it('arrive in order, and send() resolves on acknowledgement', async () => {
    const a = members.add('a')
    members.add('b')
    const sent = Array.from({ length: 1000 }, (_, index) => `message ${index}`)
    await Promise.all(sent.map((each) => a.send('b', text(each))))
    expect(members.received('b')).toEqual(sent.map((each) => ['a', each]))
  })

  it('sent in one turn are batched, stay ordered with other calls, and fail together', async () => {
    const a = members.add('a')
    const heard: string[] = []
    const b = members.add('b', {
      onMessages: (messages) => {
        for (const { body } of each(messages)) heard.push(Buffer.from(body).toString())
      },
    })
    members.add('c')
    b.handle('note', (body) => {
      heard.push(textOf(body))
      return body
    })
    await Promise.all([a.send('b', text('first')), a.send('c', text('first'))])
    const sent: Promise<unknown>[] = []
    for (let index = 0; index < 1000; index++) {
      sent.push(a.send('b', text(`${index}`)))
      if (index % 100 === 0) sent.push(a.notify('b', 'note', text(`note ${index}`)))
      if (index % 300 === 0) sent.push(a.send('c', text(`${index}`)))
    }
    await Promise.all(sent)
    const expected = Array.from({ length: 1000 }, (_, index) => [`${index}`, ...(index % 100 ? [] : [`note ${index}`])])
    expect(heard).toEqual(['first', ...expected.flat()])
    expect(members.received('c').map(([, each]) => each)).toEqual(['first', '0', '300', '600', '900'])
    expect(b.metrics().messagesReceived).toBe(1001)

    members.links[0]!.far.stalled = true
    const lost = Array.from({ length: 500 }, (_, index) => a.send('b', text(`${index}`)).catch(({ code }) => code))
    await new Promise((resolve) => setImmediate(resolve))
    members.unreachable.add('b')
    members.links[0]!.near.destroy()
    expect(new Set(await Promise.all(lost))).toEqual(new Set(['CONNECTION_LOST']))
    expect(a.metrics().failures.get('CONNECTION_LOST')).toBe(500)
  })

  it('are added by addToBatch() only to a pending batch for their member', async () => {
    const a = members.add('a')
    members.add('b')
    await a.send('b', text('first'))
    expect(a.addToBatch('b', text('no batch'))).toBeUndefined()
    const batch = a.send('b', text('second'))
    expect(a.addToBatch('c', text('other member'))).toBeUndefined()
    expect(a.addToBatch('b', text('third'))).toBe(batch)
    await batch
    expect(members.received('b').map(([, each]) => each)).toEqual(['first', 'second', 'third'])
    expect(a.metrics().messagesSent).toBe(3)
  })

  it('are added to a batch of notifications or broadcasts', () => {
    const a = members.add('a')
    const call = { promise: Promise.resolve(), resolve() {}, reject() {}, retained() {} }
    a.postNotification('b', 'job', text('first'), call)
    expect(a.addNotificationToBatch('b', 'job', text('not retained'), false)).toBeUndefined()
    expect(a.addNotificationToBatch('b', 'job', text('second'), true)).toBe(call.promise)
    expect(a.addBroadcastToBatch(text('no batch'))).toBeUndefined()
    a.broadcast(text('first'), { members: [], promise: call.promise, callFor: () => call })
    expect(a.addBroadcastToBatch(text('second'))).toBe(call.promise)
  })

  it('are written before the turn ends once enough are queued', async () => {
    const a = members.add('a')
    members.add('b')
    await a.send('b', text('first'))
    const { written } = members.links[0]!
    const before = written.length
    const sent = [a.send('b', text('alone'))]
    expect(written.length).toBe(before)
    for (let index = 0; index < 2000; index++) sent.push(a.send('b', text('x'.repeat(100))))
    expect(written.length).toBeGreaterThan(before)
    await Promise.all(sent)
    expect(members.received('b').length).toBe(2002)
  })

  it('arrive in order when both sides dial at once, over a bounded number of connections', async () => {
    const [a, b] = [members.add('a'), members.add('b')]
    const numbers = Array.from({ length: 300 }, (_, index) => String(index))
    const sendAll = async (from: MessagingCore, to: string) => {
      for (const group of [0, 100, 200])
        await Promise.all(numbers.slice(group, group + 100).map((each) => from.send(to, text(each))))
    }
    await Promise.all([sendAll(a, 'b'), sendAll(b, 'a')])
    expect(members.received('b').map(([, each]) => each)).toEqual(numbers)
    expect(members.received('a').map(([, each]) => each)).toEqual(numbers)
    expect(members.links.length).toBeLessThanOrEqual(2)
  })

  it('arrive as plain Uint8Arrays, even when the socket delivers a Buffer', async () => {
    const kinds: boolean[] = []
    const a = members.add('a')
    members.add('b', { onMessages: (messages) => void kinds.push(Buffer.isBuffer(messages.next())) })
    await a.send('b', text('x'))
    members.links[0]!.far.arrive(Buffer.of(0, 0, 0, 0, 7, 1, 0, 0, 0, 2, 0, 65))
    await expect.poll(() => kinds).toEqual([false, false])
  })

  it('of one megabyte arrive intact however the stream is fragmented', async () => {
    members.pieceBytes = 777
    const a = members.add('a')
    members.add('b')
    const long = 'x'.repeat(1024 * 1024)
    await Promise.all([a.send('b', text('before')), a.send('b', text(long)), a.send('b', text('after'))])
    expect(members.received('b').map(([, each]) => each.length)).toEqual([6, long.length, 5])
  })

  it('are buffered until the application accepts them', async () => {
    const [a, b] = [members.add('a'), members.add('b')]
    b.hold()
    let acknowledged = 0
    const sent = Array.from({ length: 20 }, (_, index) =>
      a.send('b', text(String(index).padEnd(1 << 20))).then(() => acknowledged++),
    )
    for (let turn = 0; turn < 500; turn++) await new Promise((resolve) => setImmediate(resolve))
    expect(acknowledged).toBeGreaterThan(0)
    expect([acknowledged < 6, members.received('b').length]).toEqual([true, 0])
    b.release()
    await Promise.all(sent)
    expect(members.received('b').map(([, each]) => Number(each))).toEqual(sent.map((_, index) => index))
  })

  it('arrive exactly once after a reconnect, whether the message or its acknowledgement was lost', async () => {
    const a = members.add('a')
    const b = members.add('b')
    await a.send('b', text('first'))
    for (const end of ['far', 'near'] as const) {
      const link = members.links.at(-1)!
      link[end].stalled = true
      const sent = a.send('b', text(end))
      // Counts turns, because on a busy machine a timer can fire before the batch has been written and read.
      for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve))
      link[end].destroy()
      await sent
    }
    expect(members.received('b').map(([, each]) => each)).toEqual(['first', 'far', 'near'])
    expect(b.metrics().drops.get('batch-repeated')).toBe(1)
  })

  it('are queued up to a limit while the receiver does not read, and are delivered when it resumes', async () => {
    const a = members.add('a')
    members.add('b')
    await a.send('b', text('first'))
    members.links[0]!.far.stalled = true
    const part = 'y'.repeat(1024 * 1024)
    let taken = 0
    const outcomes: Promise<unknown>[] = []
    const count = MAX_WAITING_BYTES / part.length + 4
    for (let index = 0; index < count; index++)
      outcomes.push(
        a.send('b', text(part)).then(
          () => void taken++,
          ({ code }) => code,
        ),
      )
    await new Promise((resolve) => setTimeout(resolve, 30))
    expect(taken).toBe(0)
    // Nothing is written beyond one unacknowledged batch.
    const written = members.links[0]!.written.reduce((sum, bytes) => sum + bytes.length, 0)
    expect(written).toBeLessThan(3 * part.length)
    members.links[0]!.far.stalled = false
    members.links[0]!.far.deliver()
    const codes = await Promise.all(outcomes)
    expect(codes.filter(Boolean).length).toBeGreaterThan(0)
    expect(new Set(codes.filter(Boolean))).toEqual(new Set(['MEMBER_SLOW']))
    expect(members.received('b').length).toBe(1 + taken)
  })

  it.each([
    ['to an unknown member', 'UNKNOWN_MEMBER'],
    ['to a member that cannot be reached', 'UNREACHABLE'],
    ['to a member that supports only the memberlist protocol', 'NOT_SUPPORTED'],
  ])('%s are rejected with an error code', async (_what, code) => {
    const a = members.add('a')
    if (code !== 'UNKNOWN_MEMBER') members.add('b')
    if (code === 'UNREACHABLE') members.unreachable.add('b')
    if (code === 'NOT_SUPPORTED') members.memberlistOnly.add('b')
    await expect(a.send('b', text('x'))).rejects.toMatchObject({ code })
    await expect(a.request('b', 'x', text('x'))).rejects.toMatchObject({ code })
  })

  it('that are unacknowledged survive a broken connection, but are rejected when the member dies', async () => {
    const a = members.add('a')
    members.add('b')
    await a.send('b', text('first'))
    const resent = a.send('b', text('resent'))
    await stallUntilWritten(0)
    members.links[0]!.far.destroy()
    await resent

    const lost = a.send('b', text('lost'))
    await stallUntilWritten(1)
    a.memberGone('b')
    await expect(lost).rejects.toMatchObject({ code: 'MEMBER_GONE' })
    await a.send('b', text('last'))
    expect(members.received('b').map(([, each]) => each)).toEqual(['first', 'resent', 'last'])
  })
})

describe('a request that was never written', () => {
  it('fails with a safe-to-retry code when the member dies during the dial', async () => {
    const a = members.add('a')
    members.add('b')
    const asked = a.request('b', 'x', text('x'))
    a.memberGone('b')
    await expect(asked).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER' })
  })

  it.each([
    ['the member dies', 'MEMBER_GONE', 'UNKNOWN_MEMBER'],
    ['the connection breaks for good', 'CONNECTION_LOST', 'UNREACHABLE'],
  ])('fails with a safe-to-retry code when %s, unlike one that was written', async (_, writtenCode, queuedCode) => {
    const a = members.add('a')
    members.add('b')
    await a.send('b', text('first'))
    const written = a.request('b', 'x', text('x'))
    // The first chunks of this request fill the window of unacknowledged bytes, so the next one stays in the queue.
    const partlyWritten = a.request('b', 'x', text('x'.repeat(2 * MAX_UNCONFIRMED_BYTES)))
    await stallUntilWritten(0)
    const outcomes = Promise.allSettled([written, partlyWritten, a.request('b', 'x', text('x'))])
    await new Promise((resolve) => setImmediate(resolve))
    members.unreachable.add('b')
    if (writtenCode === 'MEMBER_GONE') a.memberGone('b')
    else members.links[0]!.near.destroy()
    expect(await outcomes).toMatchObject([writtenCode, queuedCode, queuedCode].map((code) => ({ reason: { code } })))
  })
})

describe('a member whose application is not ready', () => {
  it('receives answers, but buffers messages and requests until release()', async () => {
    const [a, b] = [members.add('a'), members.add('b')]
    const handled: string[] = []
    a.handle('echo', (body) => body)
    b.hold()
    expect(textOf(await b.request('a', 'echo', text('x')))).toBe('x')
    const lost = a.request('b', 'echo', text('lost')).catch(({ code }) => code)
    await a.send('b', text('first'))
    a.memberGone('b')
    expect(await lost).toBe('MEMBER_GONE')
    const kept = a.request('b', 'echo', text('kept'))
    await a.send('b', text('second'))
    expect(members.received('b')).toEqual([])
    b.handle('echo', (body) => {
      handled.push(textOf(body))
      return body
    })
    b.release()
    expect(members.received('b').map(([, each]) => each)).toEqual(['first', 'second'])
    expect([textOf(await kept), handled]).toEqual(['kept', ['kept']])
  })
})

describe('requests', () => {
  it('are answered by local and remote handlers', async () => {
    const [a, b] = [members.add('a'), members.add('b')]
    const greet: RequestHandler = (body, { from }) => text(`${textOf(body)} from ${from}`)
    a.handle('greet', greet)
    b.handle('greet', greet)
    expect(textOf(await a.request('b', 'greet', text('hello')))).toBe('hello from a')
    expect(textOf(await a.request('a', 'greet', text('hello')))).toBe('hello from a')
  })

  it('that fail are rejected with an error code', async () => {
    const [a, b] = [members.add('a'), members.add('b')]
    b.handle('fail', () => {
      throw Object.assign(new Error('the disk is full'), { code: 'ENOSPC' })
    })
    await expect(a.request('b', 'nothing', text(''))).rejects.toMatchObject({ code: 'NO_HANDLER' })
    const error = await a.request('b', 'fail', text('')).catch((each) => each)
    expect(error).toMatchObject({ code: 'HANDLER_FAILED', cause: { code: 'ENOSPC', message: 'the disk is full' } })
    expect(error.message).toContain('the disk is full')
  })

  it("abort the handler's signal on cancellation, timeout or the death of a member", async () => {
    const [a, b] = [members.add('a'), members.add('b')]
    const started: string[] = []
    const reasons: string[] = []
    b.handle('sleep', (body, { signal }) => {
      const reason = textOf(body)
      started.push(reason)
      return new Promise<never>((_, reject) =>
        signal.addEventListener('abort', () => {
          reasons.push(reason)
          reject(new Error('aborted'))
        }),
      )
    })
    const abort = new AbortController()
    const aborted = a.request('b', 'sleep', text('signal'), { signal: abort.signal })
    await expect.poll(() => started).toEqual(['signal'])
    // A request that times out while it is still queued is never sent, and so has no handler to abort.
    for (let timeoutMs = 20; !started.includes('timeout'); timeoutMs *= 2)
      await expect(a.request('b', 'sleep', text('timeout'), { timeoutMs })).rejects.toMatchObject({ code: 'TIMEOUT' })
    abort.abort()
    await expect(aborted).rejects.toMatchObject({ code: 'ABORTED' })
    const dead = a.request('b', 'sleep', text('dead'), { timeoutMs: Number.POSITIVE_INFINITY })
    await expect.poll(() => started).toContain('dead')
    a.memberGone('b')
    await expect(dead).rejects.toMatchObject({ code: 'MEMBER_GONE' })
    await expect.poll(() => [...new Set(reasons)]).toEqual(['timeout', 'signal', 'dead'])
  })
})

describe('with encryption', () => {
  it('no plaintext appears on the wire, and keys can be rotated while a connection is open', async () => {
    const [old, next] = [new Uint8Array(16).fill(1), new Uint8Array(32).fill(2)]
    members.keys = [old]
    const a = members.add('a')
    members.add('b')
    const rings = Array.from(members.all.values(), ({ host }) => host.encryption.keyring)
    await a.send('b', text('a secret'))
    for (const ring of rings) ring.add(next)
    for (const ring of rings) ring.use(next)
    await a.send('b', text('a secret, too'))
    for (const ring of rings) ring.remove(old)
    await a.send('b', text('another secret'))
    expect(members.received('b').length).toBe(3)
    expect(members.links.length).toBe(1)
    const written = Buffer.concat(members.links[0]!.written)
    expect(written.length).toBeGreaterThan(100)
    expect(written.includes('secret')).toBe(false)
  })

  it('a replayed batch is rejected', async () => {
    members.keys = [new Uint8Array(16).fill(1)]
    const a = members.add('a')
    const b = members.add('b')
    await a.send('b', text('pay'))
    const link = members.links[0]!
    link.far.arrive(link.written[0]!)
    await expect.poll(() => b.metrics().drops.get('decrypt-failed')).toBe(1)
    expect(members.received('b').length).toBe(1)
  })
})
