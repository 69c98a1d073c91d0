// Goal: a fault costs no acknowledged call if the snapshot is bytes. Method: whole nodes on virtual time.
import { deserialize, serialize } from 'node:v8'
import { describe, expect, it } from 'vitest'
import { upTo } from '../../../../tests/kit/simulation/cluster.ts'
import { fail, scene } from '../../../../tests/kit/simulation/sharding-scene.ts'

/** Like a Yjs document, it has private content, and an id that is part of its encoding. */
class Doc {
  readonly #content: [id: number, ops: unknown[]]
  version = 0

  constructor(id: number, ops: unknown[]) {
    this.#content = [id, ops]
  }

  get ops() {
    return this.#content[1]
  }

  static snapshot = (doc: Doc) => Buffer.from(JSON.stringify([...doc.#content, { ...doc }]))

  static restore(bytes: Buffer) {
    const [id, ops, fields] = JSON.parse(String(bytes))
    return Object.assign(new Doc(id, ops), fields)
  }
}

describe.each(['plain data', 'a document', 'a rebuilt document'])('with %s in a snapshot of bytes', (form) => {
  async function run(guard: string, fault: string) {
    const { cluster, start, finish } = scene()
    const row = { ops: [] as unknown[], version: 0, token: 0 }
    let [loadCount, saveCount] = [0, 0]
    const a = await start('a', {
      load() {
        if (guard === 'token') row.token++
        const { ops, ...fields } = structuredClone(row)
        if (form === 'a rebuilt document') loadCount++
        return Object.assign(form === 'plain data' ? { ops } : new Doc(loadCount, ops), fields)
      },
      save(_: string, state: typeof row) {
        if (state.version !== row.version || state.token !== row.token) return false
        row.ops = [...state.ops]
        if (guard === 'version') row.version++
        if (++saveCount === 1 && fault === 'lost reply') fail()
        state.version = row.version
        return true
      },
      snapshot: form === 'plain data' ? serialize : Doc.snapshot,
      restore: form === 'plain data' ? deserialize : Doc.restore,
    })
    await start('b', { host: false })
    for (const op of upTo(3)) {
      await finish(a.rooms.for('x').append(op))
      if (op === 1 && fault !== 'lost reply') {
        a.process.pause(16_000)
        if (fault === 'rival') Object.assign(row, { ops: [0, 'theirs'], [guard]: row.version + row.token + 1 })
        await cluster.wait(20_000)
      }
      await cluster.wait(5000)
    }
    return [row.ops, a.rooms.metrics().discardedKeys]
  }

  it.each([
    ...(form === 'a rebuilt document' ? ['nothing', 'version'] : []).map((guard) => ['pause', guard]),
    ['pause', 'token'],
    ['lost reply', 'version'],
    ['lost reply', 'token'],
  ])('a %s loses no call if save compares: %s', async (fault, guard) => {
    expect(await run(guard, fault)).toEqual([[0, 1, 2], 0])
  })

  it.each(['version', 'token'])('a row with the %s of another holder is not overwritten', async (guard) => {
    expect(await run(guard, 'rival')).toEqual([[0, 'theirs', 2], 1])
  })
})
