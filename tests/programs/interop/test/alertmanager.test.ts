// Goal: a hearsay member does not disturb Alertmanager. Method: Debian's Alertmanager on loopback, checked through its
// API. No instance may log a warning.

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it, onTestFinished } from 'vitest'
import { Alertmanager } from '../src/agents/alertmanager.ts'
import { ourNode } from '../src/our-node.ts'

it('a hearsay member is listed last among Alertmanager peers, and silences replicate before and after it leaves', async () => {
  await using first = await Alertmanager.start()
  // Uses the default name that `hearsayd` and `createNode` assign.
  const node = await ourNode(undefined, { profile: 'alertmanager', join: [first.address] })
  await using second = await Alertmanager.start({ join: node.address })
  const peers = async (of: Alertmanager): Promise<string[]> => (await of.status()).peers.map(({ name }) => name).sort()
  for (const alertmanager of [first, second])
    await waitFor('all three are listed', async () => (await peers(alertmanager)).length === 3)
  expect((await peers(first)).at(-1)).toBe(node.name)
  await first.silence('one')
  await waitFor('the silence gets around', async () => (await second.silences()).includes('one'))
  await node.leave()
  for (const alertmanager of [first, second])
    await waitFor('we are listed no more', async () => !(await peers(alertmanager)).includes(node.name))
  await second.silence('two')
  await waitFor('and the next one', async () => (await first.silences()).includes('two'))
  expect([...first.complaints(), ...second.complaints()]).toEqual([])
})

it('two Alertmanagers among four hearsay members share every silence, and send one notification per alert', async () => {
  const notified: string[] = []
  await using receiver = createServer(async (request, response) => {
    const { groupLabels } = (await json(request)) as { groupLabels: { alertname: string } }
    notified.push(groupLabels.alertname)
    response.end()
  }).listen(0, '127.0.0.1')
  await once(receiver, 'listening')
  // Only gossip can deliver within the test. The second by name waits for the peer timeout before it notifies.
  const options = {
    webhook: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`,
    flags: ['--cluster.pushpull-interval=1h', '--cluster.peer-timeout=6s', '--cluster.settle-timeout=0s'],
  }
  await using first = await Alertmanager.start(options)
  await using second = await Alertmanager.start({ ...options, join: first.address })
  const join = [first.address, second.address]
  for (let count = 0; count < 4; count++) {
    const node = await ourNode(undefined, { profile: 'alertmanager', join })
    onTestFinished(() => node.close())
    join.push(node.address)
  }
  for (const each of [first, second])
    await waitFor('all six are listed', async () => (await each.status()).peers.length === 6)

  const names = Array.from({ length: 20 }, (_, index) => `alert-${index}`)
  for (const name of names) {
    await Promise.all([first.alert(name), second.alert(name), first.silence(name)])
    // One at a time: updates that share a packet are lost together.
    await waitFor(`the silence ${name} arrives`, async () => (await second.silences()).includes(name))
  }
  for (const each of [first, second])
    await waitFor(
      'each has decided on every alert',
      async () => (await each.metric('alertmanager_nflog_queries_total')) >= names.length,
    )
  await waitFor('every alert is notified', () => new Set(notified).size === names.length)
  // Stops both Alertmanagers, so that no further notification can arrive.
  await Promise.all([first.kill(), second.kill()])
  expect(notified.toSorted()).toEqual(names.toSorted())
  expect([...first.lines, ...second.lines].filter((line) => /level=(warn|error)/.test(line))).toEqual([])
})

it('silences that gossip has missed spread through push/pulls with a hearsay member, but not to a replaced cluster', async () => {
  const flags = ['--cluster.pushpull-interval=1000h']
  await using first = await Alertmanager.start({ flags })
  await using second = await Alertmanager.start({ flags })
  // A silence of this size is never gossiped. It is sent once to the current members, and there are none yet.
  await Promise.all([first.silence('a'.repeat(1000)), second.silence('b'.repeat(20_000))])
  await using node = await ourNode(undefined, {
    profile: 'alertmanager',
    join: [first.address, second.address],
    tuning: { pushPull: { intervalMs: 200 } },
  })
  for (const each of [first, second])
    await waitFor('each has both silences', async () => (await each.silences()).length === 2)
  expect([...first.complaints(), ...second.complaints()]).toEqual([])

  await Promise.all([first.kill(), second.kill()])
  await using replacement = await Alertmanager.start({ flags, join: node.address })
  await waitFor(
    'the replacement has taken part in three push/pulls',
    async () => (await replacement.metric('alertmanager_cluster_messages_sent_total{msg_type="full_state"}')) >= 3,
  )
  expect(await replacement.silences()).toEqual([])
})

it('a member with the profile serf is refused by Alertmanagers, and logged', async () => {
  await using alertmanager = await Alertmanager.start()
  await using node = await ourNode('ours', { profile: 'serf', join: [alertmanager.address] })
  expect(node.joined).toBe(false)
  await waitFor('it complains', () => alertmanager.complaints().length > 0, { view: () => alertmanager.lines })
  expect((await alertmanager.status()).peers).toHaveLength(1)
})
