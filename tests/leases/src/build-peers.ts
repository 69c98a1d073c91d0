/** Compiles the Go programs before the first test. Beside the tests, the compiler would delay renewals of leases. */
import { buildCompetitor } from './go-competitor.ts'
import { etcdProgram } from './servers/etcd.ts'

export function setup(): void {
  etcdProgram('3.6')
  buildCompetitor()
}
