// Goal: the ledger of writes judges a leave in both directions. Method: members whose stores and leaves are scripted.
import { World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { describe, expect, it } from 'vitest'
import { Journal } from '../src/harness/journal.ts'
import { type SafetyInvariant, WriteLedger, type Writer } from '../src/harness/write-ledger.ts'

interface History {
  readonly peer: 'has it' | 'lacks it' | 'left' | 'exited' | 'silent'
  readonly leave: 'resolves' | 'warns' | 'rejects'
  readonly disk?: 'full'
  readonly isPeerSaved?: boolean
}

async function violationsOf(change: 'set' | 'delete', { peer, leave, disk, isPeerSaved }: History) {
  const world = new World()
  const hosts = new Hosts(world)
  const journal = new Journal<SafetyInvariant>(world)
  const ledger = new WriteLedger(world, journal)
  const member = (name: string, hasKey: boolean): Writer => {
    const warnings: string[] = []
    const kv = { get: () => (hasKey ? 1 : undefined), update: async () => {}, delete: async () => {} }
    const node = {
      name,
      kv: kv as unknown as Writer['node']['kv'],
      member: () => ({ status: 'dead' }),
      async leave() {
        if (leave === 'warns') warnings.push('HEARSAY_STORE_NOT_TRANSFERRED')
        if (leave === 'rejects') throw Object.assign(new Error('unconfirmed'), { code: 'WRITES_UNCONFIRMED' })
      },
    }
    return {
      label: name,
      host: hosts.add(),
      dataDir: (name === 'peer' ? isPeerSaved : disk) ? '/data' : undefined,
      warnings,
      node,
    }
  }
  const writer = member('writer', change === 'set')
  const other = member('peer', (change === 'set') === (peer === 'has it'))
  for (const each of [writer, other]) ledger.started(each)
  if (peer !== 'has it' && peer !== 'lacks it') ledger.ended(other, peer)
  if (disk) await world.finish(writer.host.spawn().options.system.disk.mkdir('/data'))
  if (disk) ledger.failDisk(writer, disk)
  await world.advance(1)
  await ledger[change](writer, 'key')
  await world.finish(ledger.leave(writer))
  return journal.violations.map(({ checker }) => checker)
}

describe.each(['set', 'delete'] as const)('a leave after a %s', (change) => {
  it.each<[History, SafetyInvariant[]]>([
    [{ peer: 'has it', leave: 'resolves' }, []],
    [{ peer: 'has it', leave: 'rejects' }, ['quiet-leave']],
    [{ peer: 'lacks it', leave: 'resolves' }, ['safe-leave']],
    [{ peer: 'left', leave: 'resolves' }, []],
    [{ peer: 'left', leave: 'rejects' }, ['quiet-leave']],
    [{ peer: 'exited', leave: 'warns' }, ['safe-leave']],
    [{ peer: 'exited', leave: 'resolves' }, ['safe-leave']],
    [{ peer: 'exited', leave: 'rejects' }, []],
    [{ peer: 'left', leave: 'resolves', isPeerSaved: true }, ['safe-leave']],
    [{ peer: 'left', leave: 'rejects', isPeerSaved: true }, []],
    [{ peer: 'silent', leave: 'warns' }, ['safe-leave']],
    [{ peer: 'silent', leave: 'rejects' }, []],
    [{ peer: 'has it', leave: 'resolves', disk: 'full' }, []],
    [{ peer: 'left', leave: 'resolves', disk: 'full' }, ['safe-leave']],
    [{ peer: 'left', leave: 'rejects', disk: 'full' }, []],
  ])('with %j violates %j', async (history, expected) => {
    expect(await violationsOf(change, history)).toEqual(expected)
  })
})
