// Goal: a trace continues across calls between members, and no context reaches a handler that it was not sent to.
// Method: the OpenTelemetry SDK with an exporter in memory, and members on loopback, whose sockets inherit the context
// of their creator.
import { text } from 'node:stream/consumers'
import { startTracing, stopTracing } from '@hearsay/test-kit/tracing.ts'
import { context, createContextKey, propagation, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import type { ReadableSpan, SpanProcessor } from '@opentelemetry/sdk-trace'
import { describe, expect, it, onTestFinished } from 'vitest'
import { defineRequest, defineRing, defineStream } from '../src/index.ts'
import { soon, start } from './nodes.ts'

function registerSdk(...more: SpanProcessor[]) {
  const exporter = startTracing(...more)
  onTestFinished(stopTracing)
  return (kind: SpanKind): ReadableSpan[] => exporter.getFinishedSpans().filter((span) => span.kind === kind)
}

async function pair() {
  // Use the default timing, so that no member is declared dead on a busy machine.
  const options = { bindAddress: '127.0.0.1', bindPort: 0, tuning: {} }
  const a = await start({ name: 'a', ...options })
  return { a, b: await start({ name: 'b', ...options, join: [a.address] }) }
}

/** Runs a function in a new trace with baggage. */
async function inTrace<T>(user: string, run: () => Promise<T>) {
  const span = trace.getTracer('test').startSpan('parent', { root: true })
  const baggage = propagation.createBaggage({ user: { value: user } })
  const result = await context.with(propagation.setBaggage(trace.setSpan(context.active(), span), baggage), run)
  return { result, ...span.spanContext() }
}

const active = () => ({
  traceId: trace.getActiveSpan()?.spanContext().traceId,
  spanId: trace.getActiveSpan()?.spanContext().spanId,
  user: propagation.getActiveBaggage()?.getEntry('user')?.value,
})

it.each(['quorum', 'batch', 'all'] as const)('continues a trace from %s() into every replica', async (call) => {
  const spans = registerSdk()
  const { a, b } = await pair()
  const push = defineRequest<string[]>('push')
  const seen: unknown[] = []
  for (const node of [a, b]) {
    node.rpc(push).handle((_, { instance }) => void seen.push([instance, active().traceId, active().user]))
    const ring = node.ring(defineRing('ingesters', { replicationFactor: 3 }), { instanceId: `on-${node.name}` })
    await ring.join({ tokens: 1, keepOnLeave: false })
  }
  await soon(() => expect(a.ring('ingesters').working()).toHaveLength(2))
  const rpc = a.ring('ingesters').rpc(push)
  const calls = {
    quorum: () => rpc.quorum('k', []),
    batch: () => rpc.batch(['k'], { key: String }),
    all: () => rpc.all([]),
  }
  const { traceId, spanId } = await inTrace<unknown>('ada', calls[call])
  expect(seen.sort()).toEqual(['on-a', 'on-b'].map((instance) => [instance, traceId, 'ada']))
  expect(spans(SpanKind.CLIENT).map((span) => span.parentSpanContext?.spanId)).toEqual([spanId, spanId])
})

describe.each(['before', 'after'])('an SDK that is registered %s createNode', (when) => {
  it.each([
    ['request', 'b'],
    ['request', 'a'],
    ['notify', 'b'],
    ['notify', 'a'],
    ['ring.request', 'b'],
  ] as const)('continues a trace across %s to %s', async (call, to) => {
    const early = when === 'before' ? registerSdk() : undefined
    const nodes = await pair()
    const seen: unknown[] = []
    nodes[to].handle('work', async () => {
      await new Promise(setImmediate)
      seen.push(active())
    })
    if (call === 'ring.request') await nodes.b.ring('workers').join()
    const spans = early ?? registerSdk()
    const parent = await inTrace('ada', () =>
      call === 'ring.request' ? nodes.a.ring('workers').request('key', 'work') : nodes.a[call](to, 'work', 1),
    )
    await soon(() => expect([spans(SpanKind.CLIENT).length, spans(SpanKind.SERVER).length]).toEqual([1, 1]))
    const [client, server] = [spans(SpanKind.CLIENT)[0]!, spans(SpanKind.SERVER)[0]!]
    const common = { name: 'work', status: { code: SpanStatusCode.UNSET } }
    const rpc = { 'rpc.system': 'hearsay', 'rpc.system.name': 'hearsay', 'rpc.method': 'work' }
    expect(client).toMatchObject({ ...common, attributes: { ...rpc, 'hearsay.peer': to } })
    expect(server).toMatchObject({ ...common, attributes: { ...rpc, 'hearsay.peer': 'a' } })
    expect(client.parentSpanContext?.spanId).toBe(parent.spanId)
    expect(server.parentSpanContext).toMatchObject({ spanId: client.spanContext().spanId, isRemote: true })
    expect(seen).toEqual([{ traceId: parent.traceId, spanId: server.spanContext().spanId, user: 'ada' }])
  })
})

it.each(['a', 'b'] as const)("continues a trace into the handler of a stream to a key's owner on %s", async (to) => {
  const spans = registerSdk()
  const nodes = await pair()
  const upload = defineStream('upload')
  nodes[to].stream(upload).handle(async (duplex) => {
    const before = active()
    await text(duplex)
    duplex.end(JSON.stringify([before, active()]))
  })
  await nodes[to].ring('files').join()
  for (const user of ['ada', 'bob']) {
    const parent = await inTrace(user, () => nodes.a.ring('files').stream(upload).open('key'))
    const seen = JSON.parse(await text(parent.result.end('body')))
    const [client, server] = [spans(SpanKind.CLIENT).at(-1)!, spans(SpanKind.SERVER).at(-1)!]
    const expected = { traceId: parent.traceId, spanId: server.spanContext().spanId, user }
    expect(seen).toEqual([expected, expected])
    expect(client.parentSpanContext?.spanId).toBe(parent.spanId)
    expect(server.parentSpanContext?.spanId).toBe(client.spanContext().spanId)
  }
})

it('failures set the status of both spans', async () => {
  const spans = registerSdk()
  const { a, b } = await pair()
  b.handle('throws', () => {
    throw new RangeError('too far')
  })
  b.handle('rejects', () => Promise.reject(Object.assign(new Error('sold out'), { code: 'SOLD_OUT' })))
  for (const name of ['throws', 'rejects', 'missing']) await expect(a.request('b', name)).rejects.toThrow()
  await expect(a.notify('nobody', 'lost')).rejects.toThrow()
  const failures = (kind: SpanKind) =>
    spans(kind).map(({ name, status, attributes }) => [name, status.code, attributes['error.type']])
  expect(failures(SpanKind.SERVER)).toEqual([
    ['throws', SpanStatusCode.ERROR, 'RangeError'],
    ['rejects', SpanStatusCode.ERROR, 'SOLD_OUT'],
  ])
  expect(failures(SpanKind.CLIENT)).toEqual([
    ['throws', SpanStatusCode.ERROR, 'HANDLER_FAILED'],
    ['rejects', SpanStatusCode.ERROR, 'HANDLER_FAILED'],
    ['missing', SpanStatusCode.ERROR, 'NO_HANDLER'],
    ['lost', SpanStatusCode.ERROR, 'UNKNOWN_MEMBER'],
  ])
  expect(spans(SpanKind.SERVER)[0]).toMatchObject({ status: { message: 'too far' }, events: [{ name: 'exception' }] })
})

it('a handler inherits no trace context from other requests or from the call that opened the connection', async () => {
  registerSdk()
  const secret = createContextKey('secret')
  const creator = await inTrace('creator', () =>
    context.with(context.active().setValue(secret, true), async () => {
      const nodes = await pair()
      for (const node of Object.values(nodes))
        node.handle('who', () => ({ ...active(), secret: context.active().getValue(secret) }))
      await nodes.a.request('b', 'who')
      return nodes
    }),
  )
  const { a, b } = creator.result
  for (const [from, to] of [
    [a, 'b'],
    [b, 'a'],
  ] as const) {
    const who = () => from.request<Record<string, unknown>>(to, 'who')
    const [one, outside, two] = await Promise.all([inTrace('one', who), who(), inTrace('two', who)])
    expect(one.result).toEqual({ traceId: one.traceId, spanId: expect.any(String), user: 'one' })
    expect(two.result).toEqual({ traceId: two.traceId, spanId: expect.any(String), user: 'two' })
    expect(outside).toEqual({ traceId: expect.any(String), spanId: expect.any(String) })
    expect([creator.traceId, one.traceId, two.traceId]).not.toContain(outside.traceId)
  }
})

it('forwarded headers do not replace the trace context', async () => {
  const spans = registerSdk()
  const { a, b } = await pair()
  b.handle('outer', (_body, { headers }) => b.request('a', 'inner', 1, { headers }))
  a.handle('inner', (_body, { headers }) => headers?.tenant)
  expect(await a.request('b', 'outer', 1, { headers: { tenant: 'acme' } })).toBe('acme')
  const inner = (kind: SpanKind) => spans(kind).find(({ name }) => name === 'inner')!
  expect(inner(SpanKind.SERVER).parentSpanContext?.spanId).toBe(inner(SpanKind.CLIENT).spanContext().spanId)
})

it('a call whose headers leave no space for the trace context is sent without it', async () => {
  registerSdk()
  const { a, b } = await pair()
  b.handle('names', (_body, { headers }) => Object.keys(headers!))
  expect(await a.request('b', 'names', 1, { headers: { a: 'x'.repeat(16 * 1024 - 1) } })).toEqual(['a'])
  expect(a.metrics().messaging.drops.get('trace-headers-invalid')).toBe(1)
})

it('a span processor that throws does not fail the request', async () => {
  const done = async () => {}
  registerSdk({ onStart() {}, onEnd: () => expect.fail(), forceFlush: done, shutdown: done })
  const { a, b } = await pair()
  b.handle('echo', (body) => body)
  expect(await Promise.all([a.request('b', 'echo', 1), a.request('b', 'echo', 2)])).toEqual([1, 2])
})

it('a request or response body that fails schema validation sets the span status to error', async () => {
  const spans = registerSdk()
  const { a, b } = await pair()
  const never = {
    '~standard': { version: 1, vendor: 'test', validate: () => ({ issues: [{ message: 'no' }] }) },
  } as const
  b.rpc(defineRequest('body', { body: never })).handle(() => {})
  b.handle('answer', () => 1)
  await expect(a.request('b', 'body')).rejects.toThrow()
  await expect(a.rpc(defineRequest('answer', { answer: never })).request('b', undefined)).rejects.toThrow()
  const errors = (kind: SpanKind) => spans(kind).map(({ attributes }) => attributes['error.type'])
  expect(errors(SpanKind.CLIENT)).toEqual(['BODY_INVALID', 'ANSWER_INVALID'])
  expect(errors(SpanKind.SERVER)).toEqual(['BODY_INVALID', undefined])
})

describe('a topic', () => {
  it('propagates the trace context of each message to each listener, including queued messages', async () => {
    const { a, b } = await pair()
    const seen: Record<string, unknown[]> = { a: [], b: [] }
    for (const node of [a, b])
      await node.topic('news').subscribe(async (_body, { headers }) => {
        await new Promise(setImmediate)
        seen[node.name]!.push({ ...active(), tenant: headers.tenant })
      })
    const spans = registerSdk()
    const users = ['one', 'two']
    const parents = await Promise.all(
      users.map((user) => inTrace(user, () => a.topic('news').publish(1, { headers: { tenant: user } }))),
    )
    await soon(() => expect(spans(SpanKind.CONSUMER).length).toBe(4))
    const expected = parents.map(({ traceId }, at) => ({ traceId, user: users[at], tenant: users[at] }))
    expect(seen).toMatchObject({ a: expected, b: expected })
    const attributes = { 'messaging.system': 'hearsay', 'messaging.destination.name': 'news' }
    expect(spans(SpanKind.PRODUCER)).toMatchObject(
      parents.map(({ spanId }) => ({ name: 'publish', attributes, parentSpanContext: { spanId } })),
    )
    for (const producer of spans(SpanKind.PRODUCER)) {
      const { spanId } = producer.spanContext()
      const children = spans(SpanKind.CONSUMER).filter(({ parentSpanContext }) => parentSpanContext?.spanId === spanId)
      expect(children).toMatchObject(Array(2).fill({ name: 'process', attributes }))
    }
  })

  it('records listener and publisher failures, and delivers a message too large for the trace context', async () => {
    const spans = registerSdk()
    const { a, b } = await pair()
    await b.topic('news').subscribe((_body, { headers }) => Promise.reject(new RangeError(Object.keys(headers).join())))
    await a.topic('news').publish(1, { headers: { big: 'x'.repeat(16 * 1024 - 3) } })
    const status = { code: SpanStatusCode.ERROR, message: 'big' }
    await soon(() => expect(spans(SpanKind.CONSUMER)).toMatchObject([{ status }]))
    expect(a.metrics().messaging.drops.get('trace-headers-invalid')).toBe(1)
    await a.close()
    // Not awaited: tracing must not turn it into an unhandled rejection.
    void a.topic('news').publish(2)
    await soon(() => expect(spans(SpanKind.PRODUCER)[1]?.attributes['error.type']).toBe('CLOSED'))
  })
})

it('no trace headers are added when no OpenTelemetry SDK is registered', async () => {
  const { a, b } = await pair()
  b.handle('names', (_body, { headers }) => Object.keys(headers!))
  expect((await inTrace('ada', () => a.request('b', 'names'))).result).toEqual([])
})
