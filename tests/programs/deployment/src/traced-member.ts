/** A traced member that prints its address, and reports its spans on request. It ends when its standard input does. */
import { createNode } from '@hearsay/node'
import { propagation } from '@opentelemetry/api'
import { registerSdk } from './traced.ts'

void createNode({ name: 'b', bindAddress: '127.0.0.1', bindPort: 0, logger: false }).then((node) => {
  const { spans } = registerSdk()
  node.handle('user', async () => propagation.getActiveBaggage()?.getEntry('user')?.value)
  node.handle('spans', spans)
  console.log(node.address)
})
process.stdin.on('end', () => process.exit()).resume()
