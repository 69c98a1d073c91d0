import { expect, it } from 'vitest'

const post = (position, id = `id-${position}`) => ({ id, author: 'guest-1', text: `'\0 $1 🙂`, position })

/** Tests that both drivers must pass. tests/programs/browser/rooms runs them on PostgreSQL. */
export function testDatabase(database) {
  it('reads pages of a room in order, with their text intact', async () => {
    const posts = Array.from({ length: 12 }, (_, position) => post(position))
    expect(await database().latest('pages', 3)).toEqual([])
    expect(await database().insert('pages', posts)).toBe(true)
    expect(await database().latest('pages', 3)).toEqual(posts.slice(9))
    expect(await database().read('pages', 8, 3)).toEqual(posts.slice(8, 11))
  })

  it('saves only one of two copies of the same version', async () => {
    const copies = ['a', 'b'].map((id) => [post(0, id)])
    const results = await Promise.all(copies.map((posts) => database().insert('split', posts)))
    expect(results.toSorted()).toEqual([false, true])
    expect(await database().latest('split', 9)).toEqual(copies[results.indexOf(true)])
  })

  it('saves posts only after their own predecessor', async () => {
    const insert = (position, previousId) => database().insert('chain', [{ ...post(position), previousId }])
    await insert(0, '')
    expect([await insert(2, 'id-1'), await insert(1, 'other'), await insert(1, 'id-0')]).toEqual([false, false, true])
    expect(await database().find('chain', 'id-1')).toMatchObject({ position: 1 })
  })

  it('saves nothing of a batch that repeats an id', async () => {
    await database().insert('retry', [post(0)])
    expect(await database().insert('retry', [post(1), post(2, 'id-0')])).toBe(false)
    expect(await database().latest('retry', 9)).toEqual([post(0)])
  })
}
