// Goal: a member whose connections are all refused does not cause the death of healthy members. Method: five nodes in
// network namespaces. One's firewall rejects its traffic until it reaches its first verdict, when the others are still
// pending. One healthy member runs a release that accepts every gossiped death, as Go members do.

import { lan } from '@hearsay/membership'
import { memberPort, Network } from '@hearsay/test-kit/namespaces/network.ts'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { NodeProcess } from '../src/nodes/node-process.ts'
import { detection } from '../src/patience.ts'

const AFFECTED = 4
const rejectAll = `table ip firewall {
  chain input { type filter hook input priority 0; tcp flags & rst == 0 reject with tcp reset; meta l4proto udp drop; }
  chain output { type filter hook output priority 0; tcp flags & rst == 0 reject with tcp reset; meta l4proto udp drop; }
}
`
const deaths = ({ events }: NodeProcess) => events.filter(({ event }) => event === 'fail').map(({ name }) => name)

it.concurrent.for(['udp', 'tcp'] as const)(
  'healthy members survive the verdicts of a refused one: %s',
  async (transport) => {
    await using network = await Network.make(`refusals-${transport}`, 5)
    const options = { transport, tuning: { probe: lan.probe } }
    const joining = { ...options, join: [`${network.host(0)}:${memberPort}`] }
    await using a = await NodeProcess.start('a', 'today', options, { network, port: 0 })
    await using b = await NodeProcess.start('b', 'today', joining, { network, port: 1 })
    await using c = await NodeProcess.start('c', 'today', joining, { network, port: 2 })
    await using d = await NodeProcess.start('d', RELEASE, joining, { network, port: 3 })
    await using refused = await NodeProcess.start('refused', 'today', joining, { network, port: AFFECTED })
    const all = [a, b, c, d, refused]
    const agreement = async () => {
      for (const node of all) {
        const alive = async () => (await node.states()).filter(({ status }) => status === 'alive')
        await waitFor(`${node.name} sees all alive`, async () => (await alive()).length === all.length, detection)
      }
    }
    const firewall = (rules: string) => {
      const { program, args } = network.commandIn(AFFECTED, 'nft', ['-f', '-'])
      return run(program, args, rules)
    }
    await agreement()

    await firewall(rejectAll)
    await waitFor('the first verdict', () => deaths(refused).length > 0)
    await firewall('delete table ip firewall\n')
    await agreement()
    for (const node of [a, b, c, d])
      expect(
        deaths(node).filter((name) => name !== refused.name),
        node.name,
      ).toEqual([])
  },
)
