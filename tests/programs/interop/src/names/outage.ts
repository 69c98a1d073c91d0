/**
 * Runs a node whose only name server is silent, and prints as JSON how many members it saw, how many queries it sent,
 * and how long its process took to exit from the start of `leave()`. Needs new network and mount namespaces.
 */
import assert from 'node:assert'
import { execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { createNode } from '@hearsay/node'
import { startNameServer } from '@hearsay/test-kit/servers/name-server.ts'

const options = { bindAddress: '127.0.0.1', logger: false } as const

if (process.argv[2] === 'member') {
  const join = ['a.test:7946', 'dns+b.test:7946', 'dnssrv+c.test', '127.0.0.1:7946']
  const node = await createNode({ ...options, bindPort: 0, join, joinTimeoutMs: 2000 })
  process.send!(node.members().length, () => process.disconnect!())
  await node.leave()
} else {
  assert.deepEqual(networkInterfaces(), {}, 'run this program with unshare --net --mount')
  const files = 'echo "hosts: dns" > /etc/nsswitch.conf; echo "nameserver 127.0.0.2" > /etc/resolv.conf'
  execFileSync('sh', ['-ec', `ip link set lo up; mount -t tmpfs none /etc; ${files}`])
  let queries = 0
  const silence = (): 'silence' => {
    queries++
    return 'silence'
  }
  await startNameServer(silence, '127.0.0.2', 53)
  await createNode({ ...options, bindPort: 7946 })

  const member = fork(process.argv[1]!, ['member'])
  const exited = once(member, 'exit')
  const [members] = await once(member, 'message')
  const since = performance.now()
  const [status] = await exited
  const exitMs = performance.now() - since
  process.stdout.write(JSON.stringify({ members, queries, status, exitMs }), () => process.exit())
}
