// Goal: tokens whose save has failed are saved later. Method: a ring on virtual time, with a token store that fails on
// demand.
import { expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { VirtualStore, VirtualSystem } from './virtual-store.ts'

async function joinedWithFullDisk() {
  const system = new VirtualSystem()
  const disk = { isFull: true, attempts: 0, saved: [] as number[] }
  const codes: unknown[] = []
  const warn = (_message: string, fields?: object): void => void codes.push(Object(fields).code)
  const save = async (tokens: Uint32Array): Promise<void> => {
    disk.attempts++
    if (disk.isFull) throw new Error('ENOSPC')
    disk.saved = [...tokens]
  }
  const ring = new Ring({
    key: 'workers',
    store: new VirtualStore(system),
    instance: { id: 'a', address: 'a:1' },
    system,
    logger: { warn },
    tokenStore: { load: async () => undefined, save, remove: async () => {} },
  })
  await ring.join({ tokens: 4 })
  return { system, disk, codes, ring, tokens: [...ring.instances()[0]!.tokens] }
}

it('a failed token save is retried with backoff, with one warning', async () => {
  const { system, disk, codes, tokens } = await joinedWithFullDisk()
  await system.advance(60_000)
  expect(disk.attempts).toBeGreaterThan(3)
  expect(disk.attempts).toBeLessThan(15)
  disk.isFull = false
  await system.advance(30_000)
  expect(disk.saved).toEqual(tokens)
  expect(codes).toEqual(['HEARSAY_TOKENS_UNSAVED'])
})

it.each(['close', 'leave'] as const)('a failed token save is retried a final time on %s', async (end) => {
  const { system, disk, ring, tokens } = await joinedWithFullDisk()
  await system.advance(10_000)
  disk.isFull = false
  await ring[end]()
  expect(disk.saved).toEqual(tokens)
})

it('a ring closes without leaking a timer even if token saves keep failing', async () => {
  const { system, ring } = await joinedWithFullDisk()
  await system.advance(10_000)
  await ring.close()
  expect(system.armed).toBe(0)
})
