// Goal: a member of a replicated map trusts its volume only as far as that is safe, and never drops the last copy.
import { MapFile } from '@hearsay/test-kit/simulation/map-file.ts'
import { describe, expect, it } from 'vitest'
import { startTrio } from './trio.ts'

describe('a member that returns', () => {
  it('brings back a write that the ring has given up', async () => {
    const { a, b, c, finish, wait } = await startTrio()
    a.failCommits()
    await finish(b.map.set('key', 'value'))
    b.crash()
    c.crash()
    await wait(30_000)
    a.file.beforeCommit = undefined
    for (const id of ['b', 'c']) await finish(a.map.ring.forget(id, { acceptLoss: true }))
    expect(await finish(a.map.get('key'))).toBeUndefined()
    await finish(b.start())
    expect(await finish(a.map.get('key'))).toBe('value')
  })

  it('answers no read from an empty file in an old directory', async () => {
    const { a, b, c, finish, wait } = await startTrio()
    c.failCommits()
    await finish(a.map.set('key', 'value'))
    a.crash()
    b.crash()
    c.file.beforeCommit = undefined
    b.file = new MapFile()
    const started = b.start()
    await wait(10_000)
    expect(await finish(c.map.get('key').catch((error: unknown) => error))).toMatchObject({ code: 'NO_QUORUM' })
    await finish(Promise.all([a.start(), started]))
    expect(await finish(c.map.get('key'))).toBe('value')
  })
})
