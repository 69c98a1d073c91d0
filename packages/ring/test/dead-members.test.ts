// Goal: a ring instance is dead when the member that runs it is. Method: membership events, and instances as daemons
// and Go programs register them.
import { expect, it } from 'vitest'
import { ENDED_MARK, markOfMember } from '../src/instances/marks.ts'
import { InstanceView } from '../src/lookup/instance-view.ts'
import { DeadMembers } from '../src/members/dead-members.ts'
import { I } from './rings.ts'
import { VirtualSystem } from './virtual-store.ts'

const OURS = 220_000_000
function membership() {
  const system = new VirtualSystem()
  const members = new DeadMembers(system)
  return {
    isDead: (id: string, address: string, memberMark?: number, heartbeatAtMs = system.epoch) =>
      members.isDead({ id, address, memberMark, heartbeatAtMs }),
    tell: (type: string, name: string, address: string, incarnation = OURS) =>
      members.memberChanged({ type, member: { name, address, incarnation } }),
    members,
    system,
  }
}

it('an instance is dead when the member at its address is dead, regardless of their names', () => {
  const { tell, isDead } = membership()
  tell('join', 'host-0a1b2c3d', '10.0.0.1:7946')
  tell('fail', 'host-0a1b2c3d', '10.0.0.1:7946')
  expect([isDead('host', '10.0.0.1:7946'), isDead('host', '10.0.0.2:7946')]).toEqual([true, false])
  // The process restarts under a new random name, before or after the previous one is declared dead.
  tell('join', 'host-ffffffff', '10.0.0.1:7946')
  expect(isDead('host', '10.0.0.1:7946')).toBe(false)
  tell('fail', 'host-0a1b2c3d', '10.0.0.1:7946')
  expect(isDead('host', '10.0.0.1:7946')).toBe(false)
})

it('an instance on an application port is attributed to the member with its name, or to those on its host', () => {
  const { tell, isDead } = membership()
  for (const name of ['a', 'b-0a1b2c3d']) tell('join', name, `127.0.0.1:${name === 'a' ? 7001 : 7002}`)
  tell('fail', 'b-0a1b2c3d', '127.0.0.1:7002')
  expect([isDead('a', '127.0.0.1:80'), isDead('b', '127.0.0.1:81'), isDead('c', '127.0.0.1:82')]).toEqual([
    false,
    true,
    false,
  ])
  tell('join', 'worker', '10.0.0.1:7946')
  tell('fail', 'worker', '10.0.0.1:7946')
  tell('reap', 'worker', '10.0.0.1:7946')
  expect(isDead('ingester-1', '10.0.0.1:9095')).toBe(true)
})

it("the liveness of a Go program's instance is determined by its heartbeats", () => {
  const { tell, isDead } = membership()
  tell('join', 'ingester-1', '10.0.0.1:7946', 1)
  tell('join', 'observer', '10.0.0.1:7947')
  tell('fail', 'ingester-1', '10.0.0.1:7946', 1)
  tell('fail', 'observer', '10.0.0.1:7947')
  expect(isDead('ingester-1', '10.0.0.1:9095')).toBe(false)
})

it('rings are notified only of membership changes that can affect them', () => {
  const { tell, members } = membership()
  let calls = 0
  members.watch(() => calls++)
  tell('join', 'a', '10.0.0.1:1')
  tell('suspect', 'a', '10.0.0.1:1')
  tell('alive', 'a', '10.0.0.1:1')
  expect([calls, members.version]).toEqual([0, 1])
  tell('fail', 'a', '10.0.0.1:1')
  tell('join', 'a', '10.0.0.1:1')
  expect([calls, members.version]).toEqual([2, 3])
})

it('an instance named after a dead member stays dead until its next heartbeat, even if another member has the same address', () => {
  const { tell, isDead, system } = membership()
  tell('join', 'a', '10.0.0.1:7946')
  tell('join', 'b', '10.0.0.1:7946')
  tell('fail', 'a', '10.0.0.1:7946')
  expect(isDead('a', '10.0.0.1:7946')).toBe(true)
  expect(isDead('a', '10.0.0.1:7946', undefined, system.epoch + 1000)).toBe(false)
})

it('an instance whose entry identifies an unknown member is alive for a grace period, then dead until that member joins', async () => {
  const { tell, isDead, members, system } = membership()
  const mark = markOfMember({ name: 'a', address: '10.0.0.1:7946' })
  const answers = [isDead('x', 'app:80', mark)]
  members.watch(() => answers.push(isDead('x', 'app:80', mark)))
  await system.advance(5000)
  tell('join', 'a', '10.0.0.1:7946')
  expect(answers).toEqual([false, true, false])
  expect(system.armed).toBe(0)
})

it("an unknown member's instance gets no grace period at the local member's address", () => {
  const { isDead, members } = membership()
  members.memberChanged({
    type: 'join',
    member: { name: 'new', address: '10.0.0.1:7946', incarnation: OURS, isSelf: true },
  })
  const isDeadAt = (name: string, address: string) => isDead(name, address, markOfMember({ name, address }))
  expect(isDeadAt('old', '10.0.0.1:7946')).toBe(true)
  expect([isDeadAt('new', '10.0.0.1:7946'), isDeadAt('other', '10.0.0.2:7946')]).toEqual([false, false])
})

it('when a live member changes address, rings are notified and the instances that it registered before count as dead', () => {
  const { tell, isDead, members } = membership()
  const mark = markOfMember({ name: 'a', address: '10.0.0.1:7946' })
  tell('join', 'a', '10.0.0.1:7946')
  const answers = [isDead('x', 'app:80', mark, 0)]
  members.watch(() => answers.push(isDead('x', 'app:80', mark, 0)))
  tell('join', 'a', '10.0.0.2:7946')
  expect(answers).toEqual([false, true])
})

it.each([
  ['alive', { isDead: false, isAlive: true }],
  ['suspect', { isDead: false, isAlive: false }],
  ['fail', { isDead: true, isAlive: false }],
  ['leave', { isDead: true, isAlive: false }],
])('after the event %s, a member and its instance are %j', (type, { isDead, isAlive }) => {
  const { tell, members, ...instances } = membership()
  const address = '10.0.0.1:7946'
  const mark = markOfMember({ name: 'a', address })
  for (const name of ['a', 'twin']) tell('join', name, address)
  tell('join', 'neighbour', '10.0.0.1:7947')
  tell(type, 'a', address)
  expect([instances.isDead('x', 'app:80', mark), members.sharesAddress('twin')]).toEqual([isDead, !isDead])
  expect([members.isAlive(mark), members.nameIfAlive(mark)]).toEqual([isAlive, isAlive ? 'a' : undefined])
  expect(members.member('a')).toEqual({ address, isLive: !isDead, isOurs: true })
  expect(instances.isDead('x', 'app:80', ENDED_MARK)).toBe(true)
})

it('an instance on an application port stays alive while any member with its name is', () => {
  const { tell, isDead } = membership()
  tell('fail', 'web-00000001', '10.0.0.1:7001')
  tell('join', 'web-00000002', '10.0.0.1:7002')
  expect(isDead('web', '10.0.0.1:80')).toBe(false)
})

it('requests for an unmarked instance go to the live member with its name, its address, or alone on its host', () => {
  const { tell, members } = membership()
  const memberOf = (id: string, address: string) =>
    members.memberOf({ id, address, heartbeatAtMs: 0, memberMark: undefined })
  tell('join', 'a', 'host:1')
  tell('join', 'b', 'host:2')
  expect([memberOf('a', 'host:2'), memberOf('x', 'host:2'), memberOf('x', 'host:80')]).toEqual(['a', 'b', 'x'])
  tell('fail', 'a', 'host:1')
  expect(memberOf('a', 'host:1')).toBe('b')
})

it('requests to an unmarked replica go only to a hearsay member with its name or address', () => {
  const { tell, members } = membership()
  const memberOf = (id: string, addr: string) =>
    members.hearsayMemberOf(new InstanceView(id, I(0, 'ACTIVE', [], { addr }), new Uint32Array(), true))
  tell('join', 'web-0a1b2c3d', 'host:1')
  tell('join', 'mimir', 'other:1', 1)
  expect([memberOf('web', 'host:80'), memberOf('x', 'host:1')]).toEqual(['web-0a1b2c3d', 'web-0a1b2c3d'])
  expect([memberOf('x', 'host:80'), memberOf('mimir', 'other:1')]).toEqual([undefined, undefined])
  tell('fail', 'web-0a1b2c3d', 'host:1')
  tell('join', 'web-ffffffff', 'host:1')
  expect(memberOf('web', 'host:80')).toBe('web-ffffffff')
})

it('the last 10 000 dead members are remembered, not counting those that returned', () => {
  const { tell, members } = membership()
  for (const type of ['fail', 'leave', 'join']) tell(type, 'returned', 'returned:1')
  for (let index = 0; index < 10_002; index++) tell('fail', `m${index}`, `m${index}:1`)
  const isKnown = (name: string) => members.member(name) !== undefined || members.isHearsayMember(name, `${name}:1`)
  expect(['returned', 'm0', 'm1', 'm2'].filter(isKnown)).toEqual(['returned', 'm2'])
})
