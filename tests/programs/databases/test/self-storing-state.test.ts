// The sharding guide's state without `save`, which stores itself from a method, as it is printed.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createNode, memoryNetwork } from '@hearsay/node'
import { methodContext, shardedState } from '@hearsay/sharding'
import { expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import { usePostgres } from '../src/postgres-fixture.ts'

const createDatabase = usePostgres()
const guide = readFileSync(join(import.meta.dirname, '../../../../docs/sharding.md'), 'utf8')
const blocks = Array.from(guide.matchAll(/^```\w+\n(.*?)^```$/gms), ([, code]) => code!)
const blockWith = (text: string): string => blocks.find((code) => code.includes(text))!

it('two copies of a Yjs document store their edits without overwriting each other', async () => {
  const database = await createDatabase(blockWith('CREATE TABLE revisions'))
  const start = async () => {
    const node = await createNode({ transport: memoryNetwork(), logger: false })
    onTestFinished(() => node.close())
    const scope = { node, pool: database.admin, shardedState, methodContext, Y }
    const code = `${blockWith('storeEdited')} clearInterval(timer); return { edit, storeEdited }`
    return new Function(...Object.keys(scope), `return (async () => {${code}})()`)(...Object.values(scope))
  }
  const sides = [await start(), await start()]
  for (const round of [0, 2]) {
    for (const [index, { edit }] of sides.entries()) {
      const edited = new Y.Doc()
      edited.getArray().push([round + index])
      await edit('a', Y.encodeStateAsUpdate(edited))
    }
    if (round === 0) await Promise.all(sides.map(({ storeEdited }) => storeEdited()))
    else for (const { storeEdited } of sides) await storeEdited()
  }
  const rows = (await database.column('SELECT data FROM revisions')) as Uint8Array[]
  expect(rows).toHaveLength(1)
  const stored = new Y.Doc()
  Y.applyUpdate(stored, rows[0]!)
  expect(stored.getArray().toArray().sort()).toEqual([0, 1, 2, 3])
})
