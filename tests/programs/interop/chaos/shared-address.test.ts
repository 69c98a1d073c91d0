// Goal: a load balancer's address that is also configured on the host, as for direct server return, is reported.
// Method: a node in a network namespace whose loopback interface has the seed's address.

import { Network } from '@hearsay/test-kit/namespaces/network.ts'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { NodeProcess } from '../src/nodes/node-process.ts'

it('a seed address on the loopback interface passes requireJoin, but warns at the start, and not of a loss', async () => {
  await using network = await Network.make('shared-address', 1)
  const { program, args } = network.commandIn(0, 'ip', ['address', 'add', '192.0.2.1/32', 'dev', 'lo'])
  await run(program, args)
  const options = {
    requireJoin: true,
    join: ['192.0.2.1:7946'],
    bindAddress: '0.0.0.0',
    advertiseAddress: network.host(0),
  }
  await using node = await NodeProcess.start('a', 'today', options, { network, port: 0 })
  await waitFor('a warning', () => node.logged(/WARN.*192\.0\.2\.1/).length > 0, { timeoutMs: 15_000 })
  expect(node.logged(/HEARSAY_SEED_ON_LOOPBACK/)).toHaveLength(1)
  await node.write('key', 'by', 'a')
  await node.leave()
  expect(node.logged(/HEARSAY_STORE_NOT_TRANSFERRED/)).toEqual([])
})
