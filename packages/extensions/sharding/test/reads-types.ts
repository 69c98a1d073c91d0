// Compile-time checks of the option `reads`, which `npm run typecheck` runs.
import type { HearsayNode } from '@hearsay/node'
import { type Methods, type ShardedStateOptions, shardedState } from '../src/index.ts'

type Account = { balance: number }
declare const node: HearsayNode
const storage = { load: (): Account => ({ balance: 0 }), save: () => true, version: 'version' }
const methods = { balance: (account: Account) => account.balance, clear: (account: Account) => (account.balance = 0) }

const before = await shardedState(node, 'a', {
  ...storage,
  reads: ['get'],
  methods: { get: (it) => it.balance, set: (it, to: number) => (it.balance = to) },
})
before.for('x').set(1) satisfies Promise<number>
const after = await shardedState(node, 'a', {
  ...storage,
  methods: { get: (it) => it.balance, set: (it, to: number) => (it.balance = to) },
  reads: ['get'],
})
after.for('x').get() satisfies Promise<number>
await shardedState(node, 'a', { ...storage, methods, reads: [] })
// @ts-expect-error: there is no such method
await shardedState(node, 'a', { ...storage, methods, reads: ['balanse'] })
// @ts-expect-error: there is no such method
await shardedState(node, 'a', { ...storage, methods: { get: (it) => it.balance }, reads: ['got'] })

// Options whose type says nothing about `reads`.
declare const typed: ShardedStateOptions<Account, typeof methods>
const untyped: ShardedStateOptions<Account> = typed
typed satisfies ShardedStateOptions<Account, Pick<typeof methods, 'balance'>>
await shardedState(node, 'a', typed)
await shardedState(node, 'a', untyped)
await shardedState(node, 'a', { ...untyped, methods })
export const wrapper = <State extends object, M extends Methods<State>>(
  options: ShardedStateOptions<State, M>,
): unknown => shardedState(node, 'a', options)
