/**
 * Installs and builds the suites' programs before the first test, so that parallel suites do not each repeat the work.
 */

import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { consulProgram } from '@hearsay/test-kit/servers/consul-program.ts'
import { etcdProgram } from '@hearsay/test-kit/servers/etcd.ts'
import { goMemberBinary } from './differential/go-member-binary.ts'
import { buildMemberlistPeers } from './memberlist-peer.ts'

export function setup(): void {
  requirePrograms({
    serf: 'serf',
    'prometheus-alertmanager': 'prometheus-alertmanager',
    promtool: 'prometheus',
  })
  etcdProgram('3.4')
  consulProgram()
  for (const program of ['dskit-peer', 'ring-oracle', 'expansion-oracle']) goBinary(program)
  buildMemberlistPeers('v0.7.0', 'v0.6.0', 'v0.5.4', 'v0.5.0', 'grafana')
  goMemberBinary()
}
