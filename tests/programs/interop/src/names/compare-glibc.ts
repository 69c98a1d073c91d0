/**
 * Prints as JSON, for each case, the names that glibc and hearsay query for a seed that does not exist, in order. Needs
 * new network, mount and UTS namespaces.
 */
import assert from 'node:assert'
import { execFile, execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { nameResolver } from '@hearsay/membership/src/dns/system.ts'
import { startNameServer } from '@hearsay/test-kit/servers/name-server.ts'
import { variablesCases } from './variables.ts'

assert.deepEqual(networkInterfaces(), {}, 'run this program with unshare --net --mount --uts')
execFileSync('sh', ['-ec', 'ip link set lo up; hostname pod.own.test; mount -t tmpfs none /etc'])
writeFileSync('/etc/nsswitch.conf', 'hosts: dns\n')

const queried = new Set<string>()
// Not 127.0.0.1, which a client also uses if it has rejected its configuration.
await startNameServer(
  ({ name }) => {
    queried.add(name)
    return 'NXDOMAIN'
  },
  '127.0.0.2',
  53,
)

async function namesOf(lookUp: () => Promise<unknown>): Promise<string[]> {
  queried.clear()
  await lookUp().catch(() => {})
  return [...queried]
}

const results = []
for (const { name, env, conf } of variablesCases) {
  writeFileSync('/etc/resolv.conf', `nameserver 127.0.0.2\n${conf}`)
  delete process.env.LOCALDOMAIN
  delete process.env.RES_OPTIONS
  Object.assign(process.env, env)
  results.push({
    glibc: await namesOf(() => new Promise((resolve) => execFile('getent', ['ahosts', name], resolve))),
    // An SRV lookup, because that of an address would fall back on glibc.
    hearsay: await namesOf(() => nameResolver().services(name)),
  })
}
process.stdout.write(JSON.stringify(results), () => process.exit())
