// A store never sends a full state that other members would reject as too large.
import { describe, expect, it } from 'vitest'
import { KvStore, register } from '../src/index.ts'

const source = { from: 'peer', channel: 'stream' } as const

describe('a store that reaches the full-state size limit', () => {
  const maxStateBytes = 20_000
  const put = (store: KvStore, key: string, length = 1000) =>
    store.update(key, register, (value) => value.set('x'.repeat(length)))

  it('rejects further updates, and accepts them again after data is removed', async () => {
    const store = new KvStore({ maxStateBytes })
    let count = 0
    const full = async (): Promise<unknown> => {
      for (;;) await put(store, `k${count++}`)
    }
    await expect(full()).rejects.toMatchObject({ code: 'STORE_FULL', message: expect.stringContaining('20000 bytes') })
    expect(count).toBe(19)
    expect(store.delegate().localState(true).length).toBeLessThanOrEqual(maxStateBytes)
    // Rewriting a value must not accumulate its size.
    for (let round = 0; round < 50; round++) await put(store, 'k1')
    await expect(put(store, 'more')).rejects.toMatchObject({ code: 'STORE_FULL' })
    await store.delete('k2')
    await put(store, 'more')
  })

  it('splits its data across several full states if concurrent writers together exceeded the limit', async () => {
    const store = new KvStore({ maxStateBytes })
    for (const name of ['a', 'b']) {
      const other = new KvStore({ maxStateBytes })
      for (let at = 0; at < 15; at++) await put(other, `${name}${at}`)
      store.delegate().mergeRemoteState(other.delegate().localState(true), true, source)
    }
    await store.idle()
    expect(store.keys()).toHaveLength(30)
    const newcomer = new KvStore()
    for (let round = 0; round < 10; round++) {
      const state = store.delegate().localState(true)
      expect(state.length).toBeLessThanOrEqual(maxStateBytes)
      newcomer.delegate().mergeRemoteState(state, true, source)
      await newcomer.idle()
    }
    expect(newcomer.keys()).toHaveLength(30)
  })
})
