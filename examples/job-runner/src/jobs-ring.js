/** The ring that the workers join and that `run-job.js` reads. */
import { defineRing } from '@hearsay/node'

// After three seconds without a heartbeat, other processes own the jobs.
export const jobsRing = defineRing('jobs', { heartbeatTimeoutMs: 3000 })
