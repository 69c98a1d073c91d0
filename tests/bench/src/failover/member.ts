/** A node with the default settings and name. It reports events as the Go peer does, one JSON object per line. */
import { createInterface } from 'node:readline'
import { createNode } from '@hearsay/node'

/** Enough keys that each of ten members owns some. */
const KEYS = Array.from({ length: 100 }, (_, index) => `key-${index}`)

const report = (event: object): void => console.log(JSON.stringify(event))
const [port, ...join] = process.argv.slice(2)
const node = await createNode({ bindAddress: '127.0.0.1', bindPort: Number(port), join })
node.on('member', ({ type, member }) => type === 'fail' && report({ event: 'leave', name: member.name }))
node.handle('echo', (key) => key)
report({ event: 'ready', name: node.name, address: node.address })
const ring = node.ring('workers')
await ring.join()

for await (const line of createInterface({ input: process.stdin })) {
  const { id, command } = JSON.parse(line)
  const result =
    command === 'members' ? node.members() : await Promise.all(KEYS.map((key) => ring.request(key, 'echo', key)))
  report({ id, result })
}
process.exit()
