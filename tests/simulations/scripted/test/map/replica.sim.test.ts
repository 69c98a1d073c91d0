// Goal: one replica of a map reports only what it will keep, and passes on what later versions have to outrank.
import type { Item } from '@hearsay/map/src/protocol.ts'
import { Replica } from '@hearsay/map/src/replica/replica.ts'
import { Table } from '@hearsay/map/src/storage/table.ts'
import { KeyRanges } from '@hearsay/ring'
import { MapFile } from '@hearsay/test-kit/simulation/map-file.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { describe, expect, it } from 'vitest'

const entry = { key: 'key', counter: 7, nonce: 1, extension: 0, deadlineMs: null, value: Uint8Array.of(1) }

function openReplica({ hosts }: Simulation, file = new MapFile()): Replica {
  const { system } = hosts.add().spawn().options
  return new Replica(new Table(file.storage.open(), system), 2 ** 20, system)
}

describe('a replica of a map', () => {
  it('reports no entry whose commit fails', async () => {
    const [simulation, file] = [new Simulation(), new MapFile()]
    const replica = openReplica(simulation, file)
    file.beforeCommit = () => {
      throw new Error('database or disk is full')
    }
    const outcomes = await simulation.finish(Promise.allSettled([replica.merge([entry]), replica.read(['key'])]))
    expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  })

  it('hands over its counter, although it has no entry left', async () => {
    const simulation = new Simulation()
    const [source, target] = [openReplica(simulation), openReplica(simulation)]
    await simulation.finish(Promise.all([source.merge([entry]), source.handover.drop(KeyRanges.all)]))
    const items = await Array.fromAsync(source.handover.read(KeyRanges.all) as Iterable<Item>)
    await simulation.finish(Promise.resolve(target.handover.write(items)))
    expect(target.table.totals.entries).toBe(0)
    expect(target.prepare([['key', 1]]).counter).toBe(entry.counter)
  })
})
