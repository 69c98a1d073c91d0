// Compile-time checks that arguments are plain data, which `npm run typecheck` runs.
import type { HearsayNode } from '@hearsay/node'
import { shardedState } from '../src/index.ts'

type Notes = { count: number }
declare const node: HearsayNode
const load = (): Notes => ({ count: 0 })

await shardedState(node, 'a', { load, methods: { add: (it: Notes, _note: unknown, _tags: string[]) => ++it.count } })
await shardedState(node, 'a', { load, methods: { add: (it: Notes, ..._notes: unknown[]) => ++it.count } })
// @ts-expect-error: a Set is not plain data, also beside an argument of unknown type
await shardedState(node, 'a', { load, methods: { add: (it: Notes, _note: unknown, _tags: Set<string>) => ++it.count } })
