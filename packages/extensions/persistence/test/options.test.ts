// A standalone DataDir rejects invalid options, and lists all of them in one error.
import { KvStore } from '@hearsay/kv'
import { expect, it } from 'vitest'
import { DataDir, type DataDirOptions } from '../src/index.ts'

// Nothing is written before `open`.
const valid: DataDirOptions = { path: 'data', name: 'a', store: new KvStore() }

it.each([
  [{ snapshotInterval: 5 }, 'snapshotInterval: no such option; did you mean snapshotIntervalMs?'],
  [{ snapshotIntervalMs: -1 }, 'snapshotIntervalMs must be a number of at least 0, not -1'],
  [{ path: '', store: undefined }, 'path must be a non-empty string, not ""; store must be a KvStore, not undefined'],
])('DataDir rejects the options %j', (options, message) => {
  expect(() => new DataDir({ ...valid, ...options } as DataDirOptions)).toThrow(
    expect.objectContaining({ code: 'CONFIG_INVALID', message: `DataDir: ${message}` }),
  )
})

it('DataDir requires only a path, a name and a store', () => {
  expect(() => new DataDir(valid)).not.toThrow()
})
