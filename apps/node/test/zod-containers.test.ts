// Goal: a Zod function that throws or rejects causes no unhandled rejection, wherever it is nested. Method: every pair
// of containers.
import { validate } from '@hearsay/runtime/internal'
import { expect, it } from 'vitest'
import { type ZodType, z } from 'zod'

const fail = (): never => {
  throw new Error('thrown')
}
const reject = async (): Promise<never> => fail()
const nextTurn = () => new Promise((resolve) => setImmediate(resolve))

type Container = (schema: ZodType, value: unknown) => [schema: ZodType, value: unknown]
const containers: Record<string, Container> = {
  'a union with a later match': (schema, value) => [z.union([schema, z.any()]), value],
  'a union of two': (schema, value) => [z.union([schema, schema]), value],
  'a union of one': (schema, value) => [z.union([schema]), value],
  'a union with checks': (schema, value) => [z.union([z.any(), schema]).refine(reject).refine(fail), value],
  'an object': (schema, value) => [z.object({ a: schema, b: schema }), { a: value, b: value }],
  'an object with a default that throws': (schema, a) => [z.object({ a: schema, b: z.any().default(fail) }), { a }],
  'an object with a fallback that throws': (schema, a) => [
    z.object({ a: schema, b: z.string().catch(fail) }),
    { a, b: 1 },
  ],
  'an array': (schema, value) => [z.array(schema), [value, value]],
  'a tuple': (schema, value) => [z.tuple([schema, z.string().overwrite(fail)]), [value, '']],
  'an intersection': (schema, value) => [z.intersection(schema, schema), value],
  'a record': (schema, value) => [z.record(z.string(), schema), { a: value, b: value }],
  'a record whose second key throws': (schema, value) => [
    z.record(
      z.string().refine((key) => key === 'a' || fail()),
      schema,
    ),
    { a: value, b: value },
  ],
  'a map': (schema, value) => [z.map(schema, schema), new Map([[value, value]])],
  'a lazy schema': (schema, value) => [z.lazy(() => schema), value],
  'a pipe': (schema, value) => [z.any().pipe(schema).pipe(z.any()), value],
  'an optional schema': (schema, value) => [schema.optional(), value],
  'a later overwrite that throws': (schema, value) => [schema.refine(reject).overwrite(fail), value],
}
const leaves = [() => z.string().refine(reject), () => z.string().transform(reject), () => z.string().refine(fail)]

it.each(Object.entries(containers))(
  'a failing Zod callback nested in %s causes no unhandled rejection',
  async (_, outer) => {
    const unhandled: string[] = []
    for (const [name, inner] of Object.entries(containers)) {
      const note = () => unhandled.push(name)
      process.on('unhandledRejection', note)
      for (const leaf of leaves) {
        const [schema, value] = outer(...inner(leaf(), 'text'))
        await (async () => validate(schema, value))().catch(() => {})
      }
      await nextTurn()
      process.off('unhandledRejection', note)
    }
    expect(unhandled).toEqual([])
  },
)

it('a Zod union matches a later option without awaiting an earlier asynchronous one', () => {
  expect(validate(z.union([z.string().refine(reject), z.string()]), 'text')).toEqual({ ok: true, value: 'text' })
})

it('an exception fails the validation, even if a later option or a fallback would match', () => {
  const throwing = z.string().refine(fail)
  for (const schema of [z.union([throwing, z.string()]), throwing.catch('')])
    expect(() => validate(schema, 'text')).toThrow('thrown')
})
