// Goal: the log of a member that writes slowly stops growing, and still names the keys of the writes that it discards.
import { expect, it } from 'vitest'
import { MAX_LOGGED_AGE_MS, WriteLog } from '../src/sync/write-log.ts'

it('discards old writes, although they would fit', () => {
  const log = new WriteLog({ size: 0, entry: () => undefined }, () => 1)
  log.keepWrites()
  for (const [at, key] of ['a', 'b', 'c'].entries())
    log.add({ key, names: [], payload: new Uint8Array(1) } as never, 'codec', (at * MAX_LOGGED_AGE_MS) / 2)
  expect(log.writesAfter(0)).toBeUndefined()
  expect(log.writesAfter(1)?.map(({ key }) => key)).toEqual(['b', 'c'])
  expect(log.keysAfter(0)).toEqual(['a', 'b', 'c'])
})
