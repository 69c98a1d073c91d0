// Goal: this test fails at once when a mutant can no longer be made from the production code.
import { join } from 'node:path'
import { transform } from 'esbuild'
import { describe, expect, it } from 'vitest'
import { clockMutants } from '../src/clocks/mutants.ts'
import { deliveryMutants } from '../src/delivery/mutants.ts'
import { disseminationMutants } from '../src/dissemination/mutants.ts'
import { storeMutants } from '../src/kv/mutants.ts'
import { leaseMutants } from '../src/leases/mutants.ts'
import { messagingMutants } from '../src/messaging/mutants.ts'
import { locate, markedFiles, withSwitches } from '../src/mutants/mutant.ts'
import { mutants } from '../src/mutants/mutants.ts'
import { joiningMutants, publishingMutants, ringMutants } from '../src/nodes/mutants.ts'
import { relayMutants } from '../src/relays/mutants.ts'
import { shardingMutants } from '../src/sharding/mutants.ts'
import { tickMutants } from '../src/ticks/mutants.ts'

const packages = join(import.meta.dirname, '../../../packages')

describe.each([
  ['member', 'membership', mutants],
  ['store', 'kv', [...storeMutants, ...disseminationMutants, ...publishingMutants, ...clockMutants]],
  ['ring', 'ring', ringMutants],
  ['seed joiner', 'discovery', joiningMutants],
  ['messaging', 'messaging', [...messagingMutants, ...deliveryMutants, ...relayMutants]],
  ['sharded state', 'sharding', shardingMutants],
  ['leases', 'lease', [...leaseMutants, ...tickMutants]],
] as const)('the mutants of the %s', (_, name, list) => {
  const files = markedFiles(join(packages, name, 'src'))

  it.each(list)('$name can be applied to the source', async (mutant) => {
    const mutation = locate(files, mutant)
    expect(mutation.text).not.toBe(mutation.node.getText())
    await transform(withSwitches(mutation.file.source, [mutation]), { loader: 'ts' })
  })

  it('use every mutant marker in the source', () => {
    const used = new Set(list.map(({ at }) => at))
    expect(files.flatMap(({ marks }) => marks).filter((mark) => !used.has(mark))).toEqual([])
  })
})
