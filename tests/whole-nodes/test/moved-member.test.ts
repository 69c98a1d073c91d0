// Goal: a restart at a new address after a crash loses no message and causes no gap. Method: whole nodes on virtual
// time. The peers list the old address as alive, suspect or dead, depending on the delay.
import { expect, it } from 'vitest'
import { trio } from './topic-cluster.ts'

it.each([300, 800, 3000, 8000])(
  'a member that moves %i ms after its crash can send and receive at once',
  async (ms) => {
    const { cluster, a, c } = await trio()
    const heardByPeer = await cluster.listen(a, 'from c')
    await cluster.publish(c, 'from c', 'before')
    cluster.crash('c')
    cluster.move('c')
    await cluster.wait(ms)
    const moved = await cluster.start('c', a)
    const heard = await cluster.listen(moved, 'to c')
    expect(await cluster.finish(moved.node.announce())).toMatchObject({ missed: [] })
    await cluster.publish(moved, 'from c', 'after')
    await cluster.publish(a, 'to c', 'welcome')
    await cluster.wait(5000)
    expect(heardByPeer).toEqual(['before', 'after'])
    expect(heard).toEqual(['welcome'])
  },
)

it.each([0, 50, 150])('two members that move %i ms apart list each other after announce()', async (ms) => {
  const { cluster, a } = await trio()
  for (const name of ['b', 'c']) {
    cluster.crash(name)
    cluster.move(name)
  }
  await cluster.wait(500)
  const starting = cluster.spawn('b', a)
  await cluster.wait(ms)
  const moved = await cluster.finish(Promise.all([starting, cluster.spawn('c', a)]))
  await cluster.finish(Promise.all(moved.map(({ node }) => node.announce())))
  const statuses = moved.flatMap(({ node }) => node.members().map(({ status }) => status))
  expect(statuses).toEqual(Array(6).fill('alive'))
})
