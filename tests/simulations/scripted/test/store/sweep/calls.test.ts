// Goal: a new public call cannot be left out of the sweep. Method: the methods of the store's objects, except those
// that their source tags as internal, must each be swept, or be listed here with the reason why not.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { counter, defineKey, KvStore, lastWriterMap, orSet, register } from '@hearsay/kv'
import { DataDir } from '@hearsay/persistence'
import { checkoutRoot } from '@hearsay/test-kit/releases.ts'
import { composed } from '@hearsay/test-kit/simulation/composed.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { expect, it } from 'vitest'
import { WRITES } from './writes.ts'

const of = (owner: string, names: string): string[] => names.split(' ').map((name) => `${owner}.${name}`)

/** The calls that confirm a write or end its store, which the tests beside this one make. */
const ENDINGS = [...of('KvStore', 'whenPropagated snapshot close'), ...of('DataDir', 'open close'), 'Replication.leave']

const NOT_SWEPT = {
  'only read': [
    ...of(
      'KvStore',
      'type get key entry keys ringKeys remembered entries tombstones undeclared watch on off hints withheld idle metrics',
    ),
    ...of('TypedKey', 'get watch'),
    ...of('CrdtKey', 'get watch'),
    ...of('LastWriterMap', 'get has entries toJSON toString'),
    ...of('OrSet', 'has values toJSON toString'),
    ...of('Counter', 'toJSON toString valueOf'),
    ...of('Register', 'toJSON toString valueOf'),
    ...of('Replication', 'ready published watchPublished'),
    'DataDir.problems',
  ],
  'connect the store': [...of('KvStore', 'declare delegate finishJoin'), 'DataDir.tokenStore'],
  'say that something was sent, and not that anybody has it': of('KvStore', 'flushed sendTo'),
  'write what ends with its member': of('Replication', 'publish unpublish'),
}

/** Lists the methods of an object and of its classes, without those that are tagged `@internal` in `files`. */
function methodsOf(owner: string, object: object, ...files: string[]): string[] {
  const source = files.map((file) => readFileSync(join(checkoutRoot(), 'packages', file), 'utf8')).join('\n')
  const isPublic = (name: string): boolean => {
    const declaration = new RegExp(String.raw`(/\*\*(?:(?!\*/)[^])*\*/\n)? {2}(?:async |\*)?${name}[(<]`, 'g')
    const comments = Array.from(source.matchAll(declaration), ([, comment]) => comment).filter(Boolean)
    return comments.length === 0 || comments.some((comment) => !comment!.includes('@internal'))
  }
  const names = new Set<string>()
  for (let level = object; level !== Object.prototype; level = Object.getPrototypeOf(level))
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(level)))
      if (typeof value === 'function' && name !== 'constructor' && isPublic(name)) names.add(`${owner}.${name}`)
  return [...names]
}

it('the sweep makes every public call that changes or confirms the store', () => {
  const { store, replication } = composed(new Simulation(), 'a')
  const shared = ['kv/src/values/part-map.ts']
  const exported = [
    ...methodsOf('KvStore', KvStore.prototype, 'kv/src/store/kv-store.ts'),
    ...methodsOf('DataDir', DataDir.prototype, 'extensions/persistence/src/data-dir.ts'),
    ...methodsOf('Replication', replication),
    ...methodsOf('TypedKey', store.key(defineKey('a'))),
    ...methodsOf('CrdtKey', store.key(defineKey('b', { type: counter }))),
    ...methodsOf('Register', register().empty(), 'kv/src/values/register.ts'),
    ...methodsOf('Counter', counter.empty(), 'kv/src/values/counter.ts'),
    ...methodsOf('OrSet', orSet().empty(), 'kv/src/values/or-set.ts', ...shared),
    ...methodsOf('LastWriterMap', lastWriterMap().empty(), 'kv/src/values/last-writer-map.ts', ...shared),
  ]
  const swept = Object.values(WRITES).flatMap(({ calls }) => calls)
  const listed = new Set([...swept, ...ENDINGS, ...Object.values(NOT_SWEPT).flat()])
  expect(exported.sort()).toEqual([...listed].sort())
})
