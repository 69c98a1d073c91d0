/** Issues the certificate of the TLS side. It is a process of its own, so that its library adds to no one's memory. */
import { authority } from '@hearsay/transport/test/certificates.ts'
import { answerLines } from '../processes/lines.ts'

answerLines({
  async issue() {
    const ca = await authority('Benchmark')
    return JSON.stringify({ ...(await ca.issue({ name: 'member' })), ca: ca.cert })
  },
})
