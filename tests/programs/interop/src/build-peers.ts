/**
 * Installs and builds the suites' programs before the first test, so that parallel suites do not each repeat the work.
 */

import { requirePrograms } from '../../../../scripts/debian-packages.mjs'
import { goBinary } from '../../../kit/go/go-build.ts'
import { consulProgram } from '../../../kit/servers/consul-program.ts'
import { etcdProgram } from '../../../kit/servers/etcd.ts'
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
