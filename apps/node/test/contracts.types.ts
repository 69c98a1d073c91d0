// Goal: definitions turn mistakes into compile errors, and calls with string names keep their types.
// Method: `npm run typecheck` compiles this file, and fails for each `@ts-expect-error` whose line compiles. Nothing
// here is executed.
import { type } from 'arktype'
import * as v from 'valibot'
import { expectTypeOf } from 'vitest'
import { z } from 'zod'
import {
  type Counter,
  counter,
  createNode,
  defineKey,
  defineRequest,
  defineTopic,
  type HearsayNode,
  type KeyDefinition,
  type LastWriterMap,
  lastWriterMap,
  type Member,
  type MemberEvent,
  orSet,
  type PlainValue,
  type RequestContext,
  type RequestHandler,
  type Ring,
  type UpdateResult,
} from '../src/index.ts'

interface Address {
  city: string
  zip?: number
}
interface User {
  readonly id: string
  nickname?: string | undefined
  addresses: Address[]
  manager: User | null
  position: [number, Address]
  byLabel: Record<string, Address>
  joined: Date
  avatar: Uint8Array
}
declare class Account {
  balance: number
  close(): void
}
declare const node: HearsayNode
declare const user: User

export async function requests(): Promise<void> {
  const getUser = defineRequest<{ id: string }, User>('user.get')
  node.rpc(getUser).handle((body, { from }) => {
    expectTypeOf(body).toEqualTypeOf<{ id: string }>()
    expectTypeOf(from).toEqualTypeOf<string>()
    return user
  })
  node.rpc(getUser).handle(async () => user)
  expectTypeOf(await node.rpc(getUser).request('a', { id: '1' }, { timeoutMs: 1 })).toEqualTypeOf<User>()
  expectTypeOf(await node.ring('r').rpc(getUser).request('k', { id: '1' }, { repeatable: true })).toEqualTypeOf<User>()
  await node.rpc(getUser).notify('a', { id: '1' }, { retain: true })

  // @ts-expect-error: a misspelled name is an unknown identifier
  await node.rpc(getUsr).request('a', { id: '1' })
  // @ts-expect-error: a key is not a request
  await node.rpc(defineKey<string>('user.get')).request('a', { id: '1' })
  // @ts-expect-error: the body has the wrong type
  await node.rpc(getUser).request('a', { id: 1 })
  // @ts-expect-error: missing body
  await node.rpc(getUser).request('a')
  // @ts-expect-error: unknown field
  await node.rpc(getUser).request('a', { id: '1', ids: [] })
  // @ts-expect-error: the body has the wrong type
  await node.rpc(getUser).notify('a', '1')
  // @ts-expect-error: the body has the wrong type
  await node.ring('r').rpc(getUser).request('k', { id: 1 })
  // @ts-expect-error: the handler expects another body
  node.rpc(getUser).handle((_body: { id: number }) => user)
  // @ts-expect-error: the response has the wrong type
  node.rpc(getUser).handle(() => ({ id: '1' }))
  // @ts-expect-error: the handler returns no response
  node.rpc(getUser).handle(async () => {})
  // @ts-expect-error: the response is assigned to an incompatible type
  const _count: number = await node.rpc(getUser).request('a', { id: '1' })

  const flush = defineRequest('flush')
  node.rpc(flush).handle(() => {})
  node.rpc(flush).handle(() => new Set().delete('a'))
  const hit = () => node.kv.key(defineKey('hits', { type: counter })).update((count) => count.add(1))
  node.rpc(flush).handle(hit)
  node.rpc(flush).handle(() => Promise.all([hit(), node.kv.delete('a')]))
  await node.rpc(flush).notify('a')
  await node.rpc(flush).request('a', undefined, { timeoutMs: 1 })
  // @ts-expect-error: the request has no body
  await node.rpc(flush).request('a', 1)
  // @ts-expect-error: the returned Map could not be encoded
  node.rpc(flush).handle(() => new Map().set('a', 1))
}

export async function schemas(): Promise<void> {
  const withZod = defineRequest('zod', {
    body: z.object({ limit: z.number().default(10) }),
    answer: z.array(z.string()).transform((names) => new Set(names)),
  })
  node.rpc(withZod).handle(({ limit }) => [limit.toFixed()])
  expectTypeOf(await node.rpc(withZod).request('a', {})).toEqualTypeOf<Set<string>>()
  // @ts-expect-error: the handler returns the input of the schema, not its output
  node.rpc(withZod).handle(() => new Set(['a']))

  const withValibot = defineRequest('valibot', { body: v.pipe(v.string(), v.transform(Number)) })
  node.rpc(withValibot).handle((body) => void expectTypeOf(body).toEqualTypeOf<number>())
  await node.rpc(withValibot).notify('a', '1')
  // @ts-expect-error: the caller sends the input of the schema, not its output
  await node.rpc(withValibot).notify('a', 1)

  const withArkType = defineRequest('arktype', { answer: type({ up: 'boolean' }) })
  expectTypeOf(await node.rpc(withArkType).request('a')).toEqualTypeOf<{ up: boolean }>()

  const halfValidated = defineRequest<string, User>('half', { body: z.string() })
  expectTypeOf(await node.rpc(halfValidated).request('a', '1')).toEqualTypeOf<User>()
  // @ts-expect-error: the schema contradicts the type
  defineRequest<number, User>('half', { body: z.string() })
}

export async function keys(): Promise<void> {
  const owner = defineKey<User>('owner')
  expectTypeOf(node.kv.key(owner).get()).toEqualTypeOf<User | undefined>()
  expectTypeOf((await node.kv.key(owner.for(1)).set(user)).value).toEqualTypeOf<User>()
  for await (const value of node.kv.key(owner).watch()) expectTypeOf(value).toEqualTypeOf<User | undefined>()
  // @ts-expect-error: the value has the wrong type
  await node.kv.key(owner.for('a')).set('ann')
  // @ts-expect-error: the value has the wrong type
  await node.kv.key(owner).update(() => 1)
  // @ts-expect-error: the type arguments contradict the key's definition
  node.kv.key<string, string>(owner)
  // @ts-expect-error: the value type contradicts the key's definition
  node.kv.get(owner, counter)
  // @ts-expect-error: a wider type would allow invalid writes
  const _wider: KeyDefinition<User | string> = owner

  const hits = defineKey('hits', { type: counter })
  const users = defineKey('users', { type: lastWriterMap<User>() })
  defineKey('anything', { type: lastWriterMap })
  expectTypeOf(node.kv.key(hits.for('a')).get()).toExtend<Counter>()
  // @ts-expect-error: a value that was read cannot be edited
  node.kv.key(hits).get().add(1)
  expectTypeOf(node.kv.key(users).get()).toExtend<LastWriterMap<User>>()
  // @ts-expect-error: a counter is not a map
  await node.kv.key(hits).update((map: LastWriterMap<User>) => map)
  // @ts-expect-error: the map entry has the wrong type
  await node.kv.key(users).update((map) => map.set('ann', 1))

  const limits = node.kv.key(defineKey('limits', { value: z.object({ max: z.number().default(1) }) }))
  await limits.set({})
  expectTypeOf(limits.get()).toEqualTypeOf<{ max: number } | undefined>()
}

export async function plainData(): Promise<void> {
  await node.publish('me', user)
  await node.publish('us', { users: [user], first: user.addresses[0] })
  await node.publish('nobody', null)
  defineRequest<User[] | undefined, unknown>('ok')
  defineRequest<PlainValue, { extra: unknown }>('ok')
  // @ts-expect-error: a Map is not plain data
  await node.publish('me', new Map<string, string>())
  // @ts-expect-error: undefined cannot be published
  await node.publish('me', undefined)
  // @ts-expect-error: a nested function is not plain data
  await node.publish('me', { ...user, greet: () => 'hello' })
  // @ts-expect-error: a Map body is not plain data
  defineRequest<Map<string, string>, void>('bad')
  // @ts-expect-error: a Map in a union is not plain data
  defineRequest<string | Map<string, string>, void>('bad')
  // @ts-expect-error: a nested Set in the response is not plain data
  defineRequest<void, { list: { ids?: Set<string> }[] }>('bad')
  // @ts-expect-error: a function is not plain data
  defineRequest<() => void>('bad')
  // @ts-expect-error: a class instance with methods is not plain data
  defineRequest<Account>('bad')
  // @ts-expect-error: the schema describes a Map, which is not plain data
  defineRequest('bad', { body: z.map(z.string(), z.string()) })
  defineTopic<User>('ok')
  // @ts-expect-error: a topic's body must be plain data, not a Map
  defineTopic<Map<string, string>>('bad')
  // @ts-expect-error: the schema describes a Set, which is not plain data
  defineTopic('bad', { body: z.set(z.string()) })
  // @ts-expect-error: a Map value is not plain data
  defineKey<Map<string, string>>('bad')
  // @ts-expect-error: the schema describes a Set, which is not plain data
  defineKey('bad', { value: z.set(z.string()) })
  // @ts-expect-error: class instances in a set are not plain data
  defineKey('bad', { type: orSet<Account>() })
}

export async function stringNames<Value extends PlainValue>(value: Value): Promise<void> {
  expectTypeOf(await node.request('a', 'name', 1)).toEqualTypeOf<unknown>()
  expectTypeOf(await node.request<number>('a', 'name')).toEqualTypeOf<number>()
  expectTypeOf(await node.ring('r').request<number>('k', 'name')).toEqualTypeOf<number>()
  node.handle('name', (body) => void expectTypeOf(body).toEqualTypeOf<unknown>())
  node.handle<string>('name', (body) => body.length)
  await node.publish('generic', value)
  const _result: UpdateResult = await node.kv.update('hits', counter, (hits) => hits.add(1))
  const _literal: UpdateResult = { changed: false, version: 0, attempts: 1, change: undefined }
}

/**
 * Wrappers and test doubles that compiled against earlier releases. Overloads, or a new field of `RequestContext`,
 * would break them.
 */
export async function wrappers(call: 'request' | 'notify', ring: Ring, handler: RequestHandler<string>): Promise<void> {
  await node[call]('a', 'name', 1)
  const _unannotated: Pick<HearsayNode, 'handle' | 'request' | 'notify' | 'publish'> = {
    handle: (name, handler) => node.handle(name.trim(), handler),
    request: (to, name, body, options) => node.request(to, name.trim(), body, options),
    notify: (to, name, body, options) => node.notify(to, name.trim(), body, options),
    publish: (key, value) => node.publish(key.trim(), value),
  }
  const _annotated: Pick<HearsayNode, 'handle' | 'publish'> = {
    handle: <Asked>(name: string, handler: RequestHandler<Asked>) => node.handle(name, handler),
    publish: (key: string, value: PlainValue) => node.publish(key, value),
  }
  const _spread = (...args: Parameters<HearsayNode['publish']>) => node.publish(...args)
  const _owner: Pick<Ring, 'request'> = { request: (key, name, body) => ring.request(key, name.trim(), body) }
  const context: RequestContext = { from: 'a', signal: AbortSignal.abort() }
  handler('body', context)
  node.handle('name', handler)
  node.handle('name', (_, { headers }) => headers?.tenant)
}

export async function tags(address: Address, listener: (event: MemberEvent) => void): Promise<void> {
  await createNode({ tags: address })
  expectTypeOf(node.member('a')?.tags.role).toEqualTypeOf<PlainValue | undefined>()
  node.on('member', ({ member }) => member.tags.role).on('member', listener)
  expectTypeOf<keyof Member>().exclude<'tags'>().toEqualTypeOf<keyof Member>()
}
