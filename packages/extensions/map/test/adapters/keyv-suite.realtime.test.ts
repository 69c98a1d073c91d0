// Goal: keyvStore passes Keyv's own test suite. The latest suite is written for Keyv 5, so it runs on both versions.

import suite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv6 from 'keyv'
import Keyv5 from 'keyv-5'
import * as vitest from 'vitest'
import { keyvStore } from '../../src/index.ts'
import { loneMap } from './lone-map.ts'

const map = await loneMap()

/** One test assigns to `opts`, which nothing reads. Keyv 5 looks for a `url` in it. */
const store = () => Object.assign(keyvStore(map), { opts: { url: '' } })

vitest.describe('on Keyv 5', () => suite(vitest, Keyv5 as never, store))

/** Keyv 6 resolves with an array instead, whatever its store. */
const OF_KEYV_5 = '.deleteMany([keys]) with nonexistent keys resolves to false'

vitest.describe('on Keyv 6', () => {
  const it = (title: string, test: () => unknown) => (title === OF_KEYV_5 ? vitest.it.fails : vitest.it)(title, test)
  suite({ ...vitest, it } as never, Keyv6, store)
  keyvIteratorTests(vitest, Keyv6, store)
})

vitest.it('resolves the deletion of several keys on Keyv 6 as its default store does', async () => {
  for (const keyv of [new Keyv6(), new Keyv6({ store: store() })]) {
    await keyv.set('b', 1)
    vitest.expect(await keyv.delete(['a', 'b'])).toEqual([false, true])
  }
})
