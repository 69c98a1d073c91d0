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
