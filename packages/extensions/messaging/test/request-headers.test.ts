// Goal: headers belong to exactly one request. Method: in-memory members.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { MessagingCore } from '../src/calls/core.ts'
import { readFrames } from '../src/wire/frames.ts'
import { requestHeaders } from '../src/wire/request-headers.ts'
import { Members, text, textOf } from './members.ts'

let members: Members
let a: MessagingCore
let heard: unknown[]
beforeEach(() => {
  members = new Members()
  a = members.add('a')
  heard = []
})
afterEach(() => members.close())

function addHandler(name: string): MessagingCore {
  const messaging = members.add(name)
  messaging.handle('log', (body, { headers }) => {
    heard.push([textOf(body), { ...headers }])
    return body
  })
  return messaging
}

const explicit = (value: string) => ({ ...text(value), headers: requestHeaders({ tenant: value }) })
const traced = (value: string) => ({ ...text(value), headers: requestHeaders({ traceparent: value }) })
const outcomes = (calls: readonly Promise<unknown>[]) =>
  Promise.all(calls.map((call) => call.then(() => 'fine').catch(({ code }) => code)))
const mixed = (call: 'request' | 'notify') =>
  outcomes([text('1'), explicit('2'), traced('3'), explicit('4'), text('5')].map((body) => a[call]('b', 'log', body)))

describe.each(['request', 'notify'] as const)('%s', (call) => {
  it('with headers stays in order with calls without headers', async () => {
    addHandler('b')
    const expected = [
      ['1', {}],
      ['2', { tenant: '2' }],
      ['3', { traceparent: '3' }],
      ['4', { tenant: '4' }],
      ['5', {}],
    ]
    for (const _ of ['while connecting', 'when connected']) {
      await mixed(call)
      expect(heard.splice(0)).toEqual(expected)
    }
  })
})

describe('a retained notification with explicit headers', () => {
  const retain = () =>
    new Promise((done) =>
      a.postNotification('b', 'log', explicit('1'), {
        resolve: () => done('sent'),
        reject: ({ code }) => done(code),
        retained: () => done('retained'),
      }),
    )

  it.each(['dead', 'unreachable'])('is retained for a member that is %s', async (state) => {
    addHandler('b')
    await a.request('b', 'log', text('0'))
    members.unreachable.add('b')
    if (state === 'dead') a.memberGone('b')
    else members.links[0]!.near.destroy()
    expect(await retain()).toBe('retained')
    members.unreachable.clear()
    await a.request('b', 'log', text('2'))
    expect(heard.slice(1, -1)).toEqual([['1', { tenant: '1' }]])
  })

  it('is not retained for a dead member that was never connected', async () => {
    addHandler('b')
    a.memberGone('b')
    expect(await retain()).toBe('sent')
  })
})

describe('a headers frame', () => {
  const frame = (kind: number, ...content: number[]) => [kind, 0, 0, 0, content.length, ...content]
  const headers = frame(16, 1, 1, 0x61, 0, 1, 0x62)
  const request = frame(2, 0, 0, 0, 7, 0, 1, 0x6e)

  it('applies to the next request only', () => {
    const { frames } = readFrames(Uint8Array.from([...frame(1, 0), ...headers, ...request, ...request]))!
    expect(frames.map((each) => (each.kind === 'request' ? each.headers?.values : each.kind))).toEqual([
      'messages',
      { a: 'b' },
      undefined,
    ])
  })

  it.each([
    ['at the end of a batch', headers],
    ['before a message', [...headers, ...frame(1, 0), ...request]],
    ['before another headers frame', [...headers, ...headers, ...request]],
    ['with bytes left over', [...frame(16, 0, 0), ...request]],
    ['without content', [...frame(16), ...request]],
  ])('is malformed %s', (_where, bytes) => expect(readFrames(Uint8Array.from(bytes))).toBeUndefined())
})
