/** Asks the owner of a job to run it now: `node run-job.js JOB HOST:PORT`, with the address of any worker. */
import { createNode } from '@hearsay/node'
import { jobsRing } from './jobs-ring.js'

const [, , job, worker] = process.argv
const node = await createNode({
  bindAddress: '127.0.0.1',
  bindPort: 0,
  join: [worker],
  requireJoin: true,
  encryptionKeys: process.env.CLUSTER_KEY,
})
console.log(await node.ring(jobsRing).request(job, 'run', job))
await node.leave()
