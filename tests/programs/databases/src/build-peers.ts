/** Installs and compiles the servers before the first test, so that the timeouts of tests need not allow for that. */
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { programOf } from '@hearsay/test-kit/processes/programs.ts'
import { etcdProgram, etcdVersions } from '@hearsay/test-kit/servers/etcd.ts'
import { isFull } from '@hearsay/vitest-config/runs'
import { buildCompetitor } from './go-competitor.ts'

export function setup(): void {
  requirePrograms({
    postgres: 'postgresql-15',
    pgbouncer: 'pgbouncer',
    'redis-server': 'redis-server',
    faketime: 'faketime',
  })
  programOf('kube-apiserver', { conda: ['kubernetes-server'] })
  for (const version of etcdVersions) etcdProgram(version)
  if (isFull) buildCompetitor()
}
