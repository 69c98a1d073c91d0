// Goal: live members with late heartbeats are probed, but only while some member is suspect.
import { expect, it } from 'vitest'
import { withMark } from '../src/instances/marks.ts'
import { LateHeartbeats } from '../src/members/late-heartbeats.ts'
import { I, ring } from './rings.ts'
import { VirtualSystem } from './virtual-store.ts'

const event = (type: string) => ({ type, member: { name: 'suspect', address: 'suspect:1', incarnation: 1 } })

it.each<[string, (late: LateHeartbeats) => void]>([
  ['the suspect refutes', (late) => late.memberChanged(event('alive'))],
  ['the suspect dies', (late) => late.memberChanged(event('fail'))],
  ['the ring is deleted', (late) => late.storeChanged('ring', undefined)],
  ['the watch is closed', (late) => late.close()],
])('live members with late heartbeats are probed from a suspicion until %s', async (_, end) => {
  const system = new VirtualSystem()
  const names = [undefined, 'late', 'ahead', 'punctual', 'left']
  const probed: string[][] = []
  const late = new LateHeartbeats(
    'self',
    { nameIfAlive: (mark) => names[mark] },
    (all) => probed.push([...all].sort()),
    system,
  )
  const entry = (mark: number | undefined, ageSeconds: number, state?: 'LEFT') =>
    I(system.epoch / 1000 - ageSeconds, state, [], { versions: withMark(undefined, mark) })
  const ignored = { punctual: entry(3, 10), left: entry(4, 60, 'LEFT'), dead: entry(5, 60), go: entry(undefined, 60) }
  late.storeChanged('ring', ring({ late: entry(1, 16), ahead: entry(2, -60), ...ignored }))
  expect(system.armed).toBe(0)
  for (const type of ['suspect', 'update', 'conflict']) late.memberChanged(event(type))
  await system.advance(10_000)
  expect(probed.map(String)).toEqual(['ahead,late', 'ahead,late'])
  end(late)
  await system.advance(5000)
  expect(system.armed).toBe(0)
})
