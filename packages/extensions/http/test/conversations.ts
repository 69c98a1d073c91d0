/** Generates what a client does on one connection. Each conversation has one outcome on a plain server. */
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { type RawClient, soon } from './members.ts'
import { type Listeners, lastReplies, type ObservedApp, replies } from './observed-app.ts'

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'OPTIONS', 'PATCH', 'TRACE', 'PROPFIND', 'M-SEARCH', 'QUERY']
const PATHS = [
  ...['a', 'a@b.c', 'a%40b.c/', '%C3%A9/x;y=1', 'a//%2F%zz', '', '"{|}^`'].map((room) => `/rooms/${room}`),
  'http://test:80/rooms/a',
  '/local',
]
const FIELDS = [
  'Cookie: a=1',
  'cookie: \xff\xe9',
  'X-Empty:',
  'X-Spaces: \t a \t b ',
  'Authorization: one',
  'AUTHORIZATION: two',
  'X-Forwarded-For: 192.0.2.1',
  'Connection: x-hop',
  'X-Hop: 1',
  'Connection: content-length, host',
  'Keep-Alive: timeout=1',
  'TE: trailers',
  'Trailer: X-Sum',
  'Upgrade: unoffered',
  'Max-Forwards: 0',
  'Content-Disposition: attachment; filename="\xe2\x82\xac"',
  '__proto__: x',
  `X-Long: ${'y'.repeat(2000)}`,
]
const OFFER = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n'

const message = fc.record({
  method: fc.constantFrom(...METHODS),
  path: fc.constantFrom(...PATHS),
  fields: fc.array(fc.constantFrom(...FIELDS), { maxLength: 5 }),
  framing: fc.constantFrom('none', 'length', 'chunked', 'trailers'),
  bytes: fc.constantFrom(0, 1, 100, 65_536, 300_000),
  reply: fc.constantFrom(...Object.keys(replies), 'early'),
  manner: fc.constantFrom('waits', 'pipelines', 'expects', 'offers'),
})
type Message = typeof message extends fc.Arbitrary<infer Value> ? Value : never

const ENDINGS = [
  ...Object.keys(lastReplies),
  ...['asks to close', 'HTTP/1.0', 'aborts upload', 'aborts download', 'bad chunk', 'refused upload'],
  ...['upgrade', 'refused upgrade', 'connect'],
]

export const conversation = fc.record({
  messages: fc.array(message, { maxLength: 4 }),
  last: message,
  ending: fc.constantFrom(...ENDINGS),
})
export type Conversation = typeof conversation extends fc.Arbitrary<infer Value> ? Value : never

function headOf(each: Message, id: number, extra = '', version = '1.1'): string {
  const framing = { none: [], length: [`Content-Length: ${each.bytes}`] }[each.framing as string] ?? [
    'Transfer-Encoding: chunked',
  ]
  const fields = ['Host: test', ...each.fields, ...framing].join('\r\n')
  return `${each.method} ${each.path}?id=${id}&reply=${each.reply} HTTP/${version}\r\n${fields}\r\n${extra}\r\n`
}

function bodyOf({ framing, bytes }: Message): string {
  // A body that is taken for a request would show as one.
  const data = ''.padEnd(bytes, 'GET /rooms/a?id=99 HTTP/1.1\r\nHost: \xff\r\n\r\n')
  if (framing === 'none' || framing === 'length') return framing === 'none' ? '' : data
  const chunks = [data.slice(0, 7), data.slice(7)].filter(Boolean)
  const trailers = framing === 'trailers' ? 'X-Sum: 1\r\nx-sum: \xe9\r\n' : ''
  return `${chunks.map((chunk) => `${chunk.length.toString(16)};x=1\r\n${chunk}\r\n`).join('')}0\r\n${trailers}\r\n`
}

/** Returns when the connection has closed. */
export async function converse(
  client: RawClient,
  app: ObservedApp,
  listeners: Listeners,
  { messages, last, ending }: Conversation,
): Promise<void> {
  for (const [id, each] of messages.entries()) {
    // While a response waits for its turn, Node.js puts its head before its 100 Continue if the body begins with a buffer.
    if (each.manner === 'expects' && each.reply !== 'text') await awaitResponses(client, 4 + id)
    // Node.js drops what arrives together with the end of an offer, which an early reply would allow.
    const offers = each.manner === 'offers' && !listeners.upgrade && each.reply !== 'early'
    client.send(headOf(each, id, each.manner === 'expects' ? 'Expect: 100-continue\r\n' : offers ? OFFER : ''))
    client.send(bodyOf(each))
    if (each.manner !== 'pipelines') await client.sees(`<${id}>`)
  }
  // The ending must not overtake an earlier response.
  await awaitResponses(client, 8)
  await end(client, app, listeners, last, ending)
  await client.closed
}

/** Resolves when all earlier responses have arrived, by making one more request. */
async function awaitResponses(client: RawClient, id: number): Promise<void> {
  client.send(`GET /rooms/a?id=${id} HTTP/1.1\r\nHost: test\r\n\r\n`)
  await client.sees(`<${id}>`)
  await soon(() => expect(client.received.slice(-4)).toBe('text'))
}

async function end(client: RawClient, app: ObservedApp, listeners: Listeners, last: Message, ending: string) {
  const send = (each: Message, extra?: string, version?: string): void =>
    client.send(headOf(each, 9, extra, version) + bodyOf(each))
  const read = { ...last, reply: last.reply === 'early' ? 'text' : last.reply }
  const upload = { ...read, framing: 'chunked' } as const
  const started = (): Promise<unknown> => soon(() => app.sights.find(({ id }) => id === '9')!.id)
  if (ending in lastReplies) send({ ...last, method: 'POST', reply: ending })
  else if (ending === 'HTTP/1.0') send({ ...read, framing: 'length' }, '', '1.0')
  else if (ending === 'aborts upload' || ending === 'bad chunk') {
    client.send(`${headOf(upload, 9)}5\r\nhello\r\n`)
    await started()
    if (ending === 'bad chunk') client.send('zz\r\n')
    else client.socket.destroy()
  } else if (ending === 'aborts download') {
    send({ ...last, method: 'GET', reply: 'endless' })
    await client.sees('first\r\n')
    client.socket.destroy()
  } else if (ending === 'refused upload' && listeners.checkContinue)
    client.send(headOf({ ...upload, reply: 'refuse' }, 9, 'Expect: 100-continue\r\n'))
  else if (ending === 'refused upgrade' && listeners.upgrade) send({ ...last, reply: 'refuse' }, OFFER)
  else if (ending === 'connect' || (ending === 'upgrade' && listeners.upgrade)) {
    if (ending === 'upgrade') send(last, OFFER)
    else client.send('CONNECT test:443 HTTP/1.1\r\nHost: test\r\n\r\nhead')
    await client.sees('Upgrade: echo')
    client.socket.end(bodyOf({ ...last, framing: 'length' }), 'latin1')
  } else send(read, 'Connection: close\r\n')
}
