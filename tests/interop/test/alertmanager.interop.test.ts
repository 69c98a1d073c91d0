// Goal: a member of ours disturbs no Alertmanager. Method: Debian's own on loopback; what their API says is what counts,
// and none may log a warning.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Alertmanager } from '../src/agents/alertmanager.ts'
import { ourNode } from '../src/our-node.ts'
import { waitFor } from '../src/wait-for.ts'

/**
 * Creates three silences, of which one must arrive before the first push/pull could bring it. An Alertmanager gossips each silence three times
 * to random peers, and our member does not forward it, so a single one occasionally misses the other Alertmanager.
 */
async function expectGossip(from: Alertmanager, to: Alertmanager, comment: string): Promise<void> {
  for (let count = 0; count < 3; count++) {
    await from.silence(comment)
    // Silences that share a packet would be lost together.
    await sleep(500)
  }
  await waitFor(`the silence "${comment}" is gossiped`, async () => (await to.silences()).includes(comment))
}

it('our member is listed as a peer of Alertmanagers, last by name, and silences still spread while it is there and after it left', async () => {
  await using first = await Alertmanager.start()
  // Its default name, as `hearsayd` and `createNode` give it.
  const node = await ourNode(undefined, { profile: 'alertmanager', join: [first.address] })
  await using second = await Alertmanager.start({ join: node.address })
  const peers = async (of: Alertmanager): Promise<string[]> => (await of.status()).peers.map(({ name }) => name).sort()
  for (const alertmanager of [first, second])
    await waitFor('all three are listed', async () => (await peers(alertmanager)).length === 3)
  expect((await peers(first)).at(-1)).toBe(node.name)
  await expectGossip(first, second, 'one')
  await node.leave()
  for (const alertmanager of [first, second])
    await waitFor('we are listed no more', async () => !(await peers(alertmanager)).includes(node.name))
  await expectGossip(second, first, 'two')
  expect([...first.complaints(), ...second.complaints()]).toEqual([])
})

it('a member with the profile serf is refused by Alertmanagers, and logged', async () => {
  await using alertmanager = await Alertmanager.start()
  await using node = await ourNode('ours', { profile: 'serf', join: [alertmanager.address] })
  expect(node.joined).toBe(false)
  await waitFor('it complains', () => alertmanager.complaints().length > 0, { view: () => alertmanager.lines })
  expect((await alertmanager.status()).peers).toHaveLength(1)
})
