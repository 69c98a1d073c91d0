// Goal: a store that has only a DataDir keeps each write, or a call says otherwise, in whatever order the two close.
// Method: each write on virtual time. The ledger is the directory, as a new process opens it.
import { KvStore } from '@hearsay/kv'
import { DataDir } from '@hearsay/persistence'
import type { Host } from '@hearsay/simulator'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { expect, it } from 'vitest'
import { PATH } from './scene.ts'
import { maximum, WRITES, writeBaseline } from './writes.ts'

function create(host: Host) {
  const process = host.spawn()
  const common = { system: process.options.system, logger: false } as const
  const kv = new KvStore({ ...common, types: [maximum] })
  return { host, process, kv, dataDir: new DataDir({ ...common, path: PATH, name: 'a', store: kv }) }
}

type Parts = ReturnType<typeof create> & { write(): unknown }

const steps = {
  open: ({ dataDir }: Parts) => dataDir.open(),
  write: ({ write }: Parts) => write(),
  'fill the disk': ({ host }: Parts) => host.failDisk('full'),
  'close the store': ({ kv }: Parts) => kv.close(),
  'dispose of the store': ({ kv }: Parts) => kv[Symbol.asyncDispose](),
  'close the DataDir': ({ dataDir }: Parts) => dataDir.close(),
}

it.each<[(keyof typeof steps)[], string | undefined]>([
  [['open', 'write', 'close the DataDir', 'close the store'], undefined],
  [['open', 'write', 'close the store', 'close the DataDir'], undefined],
  [['open', 'write', 'dispose of the store'], undefined],
  [['open', 'fill the disk', 'write', 'close the DataDir', 'close the store'], 'WRITES_UNCONFIRMED'],
  [['open', 'fill the disk', 'write', 'close the store', 'close the DataDir'], 'WRITES_UNCONFIRMED'],
  [['open', 'fill the disk', 'write', 'dispose of the store'], 'WRITES_UNCONFIRMED'],
  [['open', 'close the DataDir', 'write', 'close the store'], 'STOPPED'],
  [['write', 'close the DataDir', 'close the store'], 'WRITES_UNCONFIRMED'],
])('%j keeps each write, or fails with %s', async (names, code) => {
  const outcomes: Record<string, unknown> = {}
  // Without the baseline, a removal has nothing to remove.
  const writes = Object.entries(WRITES).filter(([name]) => names[0] === 'open' || !/delet|clear|empty/.test(name))
  for (const [name, write] of writes) {
    const simulation = new Simulation()
    const backup = await write.prepare?.(simulation)
    const host = simulation.hosts.add()
    const first = create(host)
    await simulation.finish(
      first.dataDir
        .open()
        .then(() => writeBaseline(first.kv))
        .then(() => first.dataDir.close()),
    )
    await simulation.wait(10)
    const writer = create(host)
    try {
      for (const step of names)
        await simulation.finish(
          Promise.resolve<unknown>(steps[step]({ ...writer, write: () => write.run(writer.kv, backup!) })),
        )
      writer.process.crash()
      const { kv, dataDir } = create(host)
      await simulation.finish(dataDir.open())
      kv.useHints()
      outcomes[name] = write.isIn(kv) ? 'kept' : 'lost without an error'
    } catch (error) {
      outcomes[name] = Object(error).code ?? error
    }
  }
  expect(outcomes).toEqual(Object.fromEntries(writes.map(([name]) => [name, code ?? 'kept'])))
})
