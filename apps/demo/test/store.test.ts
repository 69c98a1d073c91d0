// Tests what the demo counts as lost, and as moved.
import { describe, expect, it } from 'vitest'
import { Ledger } from '../src/store/ledger.ts'
import { Movement } from '../src/store/movement.ts'

const acknowledging = { write: async () => {} }
const failing = {
  write: () => Promise.reject(new Error('no quorum')),
  read: () => Promise.reject(new Error('no quorum')),
}
const having = (write = 0) => ({ read: async () => write })

describe('the ledger', () => {
  it('counts an acknowledged write as lost if a read finds an older one, even after the key is written again', async () => {
    const ledger = new Ledger()
    for (let count = 0; count < 3; count++) await ledger.write(acknowledging, 'fig')
    await ledger.check(having(2), 'fig')
    expect(ledger.tally()).toEqual({ acknowledged: 3, readBack: 2, lost: 1, unreadable: 0 })
    await ledger.write(acknowledging, 'fig')
    await ledger.check(having(4), 'fig')
    expect(ledger.tally()).toEqual({ acknowledged: 4, readBack: 3, lost: 1, unreadable: 0 })
  })

  it('counts nothing as lost if a write that failed takes effect late', async () => {
    const ledger = new Ledger()
    await ledger.write(failing, 'fig')
    await ledger.write(acknowledging, 'fig')
    await ledger.check(having(1), 'fig')
    expect(ledger.tally()).toMatchObject({ acknowledged: 1, lost: 0 })
  })

  it('learns nothing from a read that fails', async () => {
    const ledger = new Ledger()
    await ledger.write(acknowledging, 'fig')
    await ledger.check(failing, 'fig')
    expect(ledger.tally()).toEqual({ acknowledged: 1, readBack: 0, lost: 0, unreadable: 1 })
    await ledger.check(having(), 'fig')
    await ledger.check(failing, 'fig')
    expect(ledger.tally()).toMatchObject({ lost: 1, unreadable: 1 })
  })

  it('counts the writes to a key without a copy as lost, although its read fails', async () => {
    const ledger = new Ledger()
    await ledger.write(acknowledging, 'fig')
    await ledger.check(having(1), 'fig')
    await ledger.check(failing, 'fig', () => false)
    expect(ledger.tally()).toEqual({ acknowledged: 1, readBack: 0, lost: 1, unreadable: 1 })
  })

  it('expects neither a write that failed, nor one that was acknowledged during the read', async () => {
    const ledger = new Ledger()
    await ledger.write(failing, 'fig')
    await ledger.check({ read: () => ledger.write(acknowledging, 'fig').then(() => 0) }, 'fig')
    expect(ledger.tally()).toEqual({ acknowledged: 1, readBack: 0, lost: 0, unreadable: 0 })
    expect(ledger.failedCount).toBe(1)
  })
})

describe('a key', () => {
  const holder = (name: string, ...keys: string[]) => ({
    name,
    condition: 'running',
    replica: { isJoined: true, keys, entries: keys.length, isBehind: false },
  })

  it('has moved to the new process of a member that was restarted', () => {
    const [ada, bob] = [holder('ada', 'fig'), holder('bob', 'fig')]
    const movement = new Movement([ada, bob])
    ada.condition = 'killed'
    expect(movement.of('fig', [bob])).toEqual({ from: ['ada'], to: [] })
    expect(movement.of('fig', [holder('ada', 'fig'), bob])).toEqual({ from: ['ada'], to: ['ada'] })
  })

  it('has not moved if it is written again after its last copy was killed', () => {
    const ada = holder('ada', 'fig')
    const movement = new Movement([ada])
    ada.condition = 'killed'
    expect(movement.of('fig', [holder('bob', 'fig')])).toEqual({ from: ['ada'], to: [] })
  })
})
