// Goal: all APIs that accept plain data handle edge cases alike, such as lone surrogates and data from another realm.
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { cluster, soon } from './nodes.ts'

const cut = 'see you 😀'.slice(0, 9)
const replaced = 'see you \ufffd'

describe('text that is cut inside a surrogate pair', () => {
  it('arrives with U+FFFD by request, notify, send and broadcast', async () => {
    const [a, b] = await cluster('a', 'b')
    const received: unknown[] = []
    b!.on('message', ({ data }) => received.push(data))
    b!.handle(cut, (body) => {
      received.push(body)
      return cut
    })
    const body = { [cut]: cut }
    expect([await a!.request('b', cut, body), await b!.request('b', cut, body)]).toEqual([replaced, replaced])
    await a!.notify('b', cut, body)
    await a!.send('b', body)
    await a!.broadcast(body, { to: 'all' })
    await soon(() => expect(received).toEqual(new Array(5).fill({ [replaced]: replaced })))
  })

  it('can be published, watched and unpublished, as a value or a key', async () => {
    const [a, b] = await cluster('a', 'b')
    const views = b!.watchPublished(cut)
    await views.next()
    await a!.publish(cut, cut)
    expect((await views.next()).value).toEqual(new Map([['a', replaced]]))
    expect(a!.published(cut)).toEqual(new Map([['a', replaced]]))
    await a!.unpublish(cut)
    expect((await views.next()).value).toEqual(new Map())
  })
})

it('a Uint8Array from another realm is sent as bytes', async () => {
  const [a, b] = await cluster('a', 'b')
  const received: number[][] = []
  b!.on('message', ({ payload }) => received.push([...payload]))
  const bytes = runInNewContext('Uint8Array.of(1, 2)') as Uint8Array
  await a!.send('b', bytes)
  await a!.send('b', bytes, { reliable: false })
  a!.broadcast(bytes, { reliable: false })
  await soon(() => expect(received.slice(0, 3)).toEqual(new Array(3).fill([1, 2])))
})

it('a body that is not plain data is rejected with a cause that explains why', async () => {
  const [a] = await cluster('a')
  await expect(a!.send('a', { when: new Map() })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    cause: { code: 'VALUE_INVALID', message: expect.stringContaining('body.when') },
  })
})
