// Goal: a defined request is validated once, on receipt, with a coded error for the caller and without reordering
// calls. Method: nodes on a memory network, with schemas of Zod, Valibot and ArkType. Invalid values are sent under the
// plain name.
import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { defineRequest, type HearsayNode, MessagingError, memoryNetwork, type StandardSchema } from '../src/index.ts'
import { soon, start } from './nodes.ts'

async function pair(): Promise<{ a: HearsayNode; b: HearsayNode; warnings: unknown[] }> {
  const transport = memoryNetwork()
  const warnings: unknown[] = []
  const logger = { warn: (_: string, fields: unknown) => void warnings.push(fields), error() {}, info() {}, debug() {} }
  const a = await start({ name: 'a', transport })
  const b = await start({ name: 'b', transport, join: [a.address], logger })
  return { a, b, warnings }
}

/** The transform of every schema. It appends `!`, which shows how often it ran. The schemas also default `times`. */
const shout = (text: string): string => `${text}!`
const schemas: [string, StandardSchema<{ text: string }, { text: string; times: number }>][] = [
  ['Zod', z.object({ text: z.string().transform(shout), times: z.number().default(2) })],
  [
    'asynchronous Zod',
    z.object({ text: z.string().transform(async (text) => shout(text)), times: z.number().default(2) }),
  ],
  ['Valibot', v.object({ text: v.pipe(v.string(), v.transform(shout)), times: v.optional(v.number(), 2) })],
  ['ArkType', type({ text: type('string').pipe(shout), times: 'number = 2' })],
]

describe.each(schemas)('a request defined with a %s schema', (_, schema) => {
  const echo = defineRequest('echo', { body: schema, answer: schema })

  it.each(['a', 'b'])('applies transforms and defaults once when member %s handles it', async (to) => {
    const nodes = await pair()
    nodes[to as 'a' | 'b'].rpc(echo).handle(({ text, times }) => ({ text: `<${text.repeat(times)}>` }))
    expect(await nodes.a.rpc(echo).request(to, { text: 'hi' })).toEqual({ text: '<hi!hi!>!', times: 2 })
  })

  it('rejects an invalid body without running the handler', async () => {
    const { a, b } = await pair()
    const handler = vi.fn(() => ({ text: '' }))
    b.rpc(echo).handle(handler)
    const error = await a.request('b', 'echo', { text: 1, times: 'x' }).catch((error: unknown) => error)
    expect(error).toBeInstanceOf(MessagingError)
    expect(error).toMatchObject({ code: 'BODY_INVALID', message: expect.stringMatching(/text: .*string.*; times: /) })
    expect(handler).not.toHaveBeenCalled()
  })

  it('rejects a response that fails validation', async () => {
    const { a, b } = await pair()
    b.handle('echo', () => ({ text: 1 }))
    await expect(a.rpc(echo).request('b', { text: '' })).rejects.toMatchObject({
      code: 'ANSWER_INVALID',
      message: expect.stringMatching(/answer of b .*text: .*string/),
    })
  })

  it('discards an invalid notification with a warning', async () => {
    const { a, b, warnings } = await pair()
    const texts: string[] = []
    b.rpc(echo).handle(({ text }) => ({ text: String(texts.push(text)) }))
    await a.notify('b', 'echo', { text: 1 })
    await a.rpc(echo).notify('b', { text: 'valid' })
    await soon(() => expect(texts).toEqual(['valid!']))
    const warning = {
      code: 'HEARSAY_HANDLER_FAILED',
      request: 'echo',
      from: 'a',
      error: expect.stringContaining('text: '),
    }
    await soon(() => expect(warnings).toContainEqual(expect.objectContaining(warning)))
  })

  it('validates requests to the owner of a key', async () => {
    const { a, b } = await pair()
    b.rpc(echo).handle(({ text }) => ({ text: (text === 'bad!' ? 1 : text) as string }))
    await b.ring('r').join()
    const ring = a.ring('r')
    expect(await ring.rpc(echo).request('k', { text: 'hi' })).toEqual({ text: 'hi!!', times: 2 })
    await expect(ring.rpc(echo).request('k', {} as never)).rejects.toMatchObject({ code: 'BODY_INVALID' })
    await expect(ring.rpc(echo).request('k', { text: 'bad' })).rejects.toMatchObject({ code: 'ANSWER_INVALID' })
  })
})

it('a request defined without schemas can be sent without a body', async () => {
  const { a, b } = await pair()
  const whoAsks = defineRequest<void, string>('who')
  const remove = b.rpc(whoAsks).handle((_, { from }) => from)
  expect([await a.rpc(whoAsks).request('b'), await a.request('b', 'who')]).toEqual(['a', 'a'])
  remove()
  await expect(a.rpc(whoAsks).request('b')).rejects.toMatchObject({ code: 'NO_HANDLER' })
})

it('a BODY_INVALID error thrown inside a handler reaches the caller as HANDLER_FAILED', async () => {
  const { a, b } = await pair()
  const outer = defineRequest('outer', { body: z.string() })
  a.rpc(defineRequest('inner', { body: z.number() })).handle(() => {})
  b.rpc(outer).handle(async (text) => void (await b.request('a', 'inner', text)))
  await expect(a.rpc(outer).request('b', 'valid')).rejects.toMatchObject({
    code: 'HANDLER_FAILED',
    cause: { code: 'BODY_INVALID' },
  })
})

it('a validation failure with the maximum number of issues is reported to the caller', async () => {
  const { a, b } = await pair()
  const list = defineRequest('list', { body: z.array(z.string('€'.repeat(300))) })
  b.rpc(list).handle(() => {})
  await expect(a.request('b', 'list', Array(1000).fill(1))).rejects.toMatchObject({ code: 'BODY_INVALID' })
})

it('a defined request rejects with a coded error when its schema throws', async () => {
  const { a, b } = await pair()
  const broken = z.string().transform((text) => JSON.parse(text))
  b.rpc(defineRequest('body', { body: broken })).handle(() => {})
  b.handle('answer', () => '{')
  await expect(a.request('b', 'body', '{')).rejects.toMatchObject({ code: 'HANDLER_FAILED' })
  await expect(a.rpc(defineRequest('answer', { answer: broken })).request('b')).rejects.toMatchObject({
    code: 'ANSWER_INVALID',
    cause: expect.any(SyntaxError),
  })
})

describe('a Zod schema with user-defined callbacks', () => {
  it("runs each callback once, and reports Zod's error messages", async () => {
    const { a } = await pair()
    const calls: string[] = []
    const isFree = async (name: string) => calls.push(name) > 0 && name !== 'root'
    const signUp = a.rpc(defineRequest('sign-up', { body: z.object({ name: z.string().refine(isFree, 'is taken') }) }))
    signUp.handle(() => {})
    await signUp.request('a', { name: 'ada' })
    await expect(signUp.request('a', { name: 'root' })).rejects.toThrow('name: is taken')
    expect(calls).toEqual(['ada', 'root'])
  })

  it('still throws synchronously when the application calls parse itself', async () => {
    const { a } = await pair()
    const body = z.string().refine((text) => JSON.parse(text))
    const parse = a.rpc(defineRequest('parse', { body }))
    parse.handle(() => {})
    await expect(parse.request('a', '{')).rejects.toMatchObject({ code: 'HANDLER_FAILED' })
    expect(() => body.parse('{')).toThrow(SyntaxError)
    expect(body.parse('1')).toBe('1')
  })
})

describe('an asynchronous schema', () => {
  /**
   * Creates an asynchronous schema whose validations stay pending until the test calls their resolvers in `verdicts`.
   */
  function gated(): { schema: StandardSchema<number>; verdicts: ((isValid: boolean) => void)[] } {
    const verdicts: ((isValid: boolean) => void)[] = []
    const check = (): Promise<boolean> => new Promise((resolve) => verdicts.push(resolve))
    return { schema: v.pipeAsync(v.number(), v.checkAsync(check)), verdicts }
  }

  it('keeps the order of notifications across handlers, and does not wait for a handler to finish', async () => {
    const { a, b } = await pair()
    const { schema, verdicts } = gated()
    const slow = defineRequest('slow', { body: schema })
    const started: unknown[] = []
    const handler = (body: unknown): Promise<void> => new Promise(() => started.push(body))
    b.rpc(slow).handle(handler)
    b.handle('plain', handler)
    await Promise.all([
      a.rpc(slow).notify('b', 1),
      a.rpc(slow).notify('b', 2),
      a.notify('b', 'plain', 3),
      a.rpc(slow).notify('b', 4),
    ])
    await soon(() => expect(verdicts).toHaveLength(3))
    verdicts[2]!(true)
    verdicts[1]!(false)
    // A notification from another sender is not blocked by the pending validations.
    await b.notify('b', 'plain', 0)
    await soon(() => expect(started).toEqual([0]))
    verdicts[0]!(true)
    await soon(() => expect(started).toEqual([0, 1, 3, 4]))
  })

  it('stops blocking later calls when its request is aborted', async () => {
    const { a, b } = await pair()
    const { schema, verdicts } = gated()
    const stuck = defineRequest('stuck', { body: schema })
    b.rpc(stuck).handle(() => {})
    b.handle('plain', () => 'answered')
    const abort = new AbortController()
    const first = a.rpc(stuck).request('b', 1, { signal: abort.signal })
    await soon(() => expect(verdicts).toHaveLength(1))
    const second = a.request('b', 'plain')
    abort.abort()
    await expect(first).rejects.toMatchObject({ code: 'ABORTED' })
    expect(await second).toBe('answered')
  })
})

it.each([
  ['', undefined, /name of a request/],
  ['a', { body: {} }, /body.*Standard Schema/],
  ['a', { anwser: z.string() }, /anwser/],
  ['a', z.string(), /\{ body: schema \}/],
])('defineRequest rejects invalid arguments (case %#)', (name, schemas, message) => {
  expect(() => defineRequest(name, schemas as never)).toThrow(
    expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(message) }),
  )
})

it('rpc() rejects a name passed in place of a request definition', async () => {
  const { a } = await pair()
  const message = expect.stringContaining('defineRequest()')
  expect(() => a.rpc('name' as never)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT', message }))
  expect(() => a.ring('r').rpc('name' as never)).toThrow(expect.objectContaining({ code: 'OPTION_INVALID', message }))
})
