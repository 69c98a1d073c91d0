import { describe, it } from 'vitest'
import { memoryLeases } from '../src/stores/memory.ts'
import { leaseStoreTests } from '../src/test-kit.ts'

describe('leases in memory', () => {
  const store = memoryLeases()
  for (const { name, run } of leaseStoreTests({ open: () => store, shortestMs: 100 })) it(name, run)
})
