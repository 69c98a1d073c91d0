/** The commands of a caller that measures the latency of its calls. */
import { setTimeout as sleep } from 'node:timers/promises'
import { quantiles } from '../messaging/processes/quantiles.ts'

/** Interval between the calls, which do not wait for each other. */
const CALL_INTERVAL_MS = 2

/** `call` gets the number of the call. */
export function callCommands(
  call: (count: number) => Promise<unknown>,
): Record<string, () => string | Promise<string>> {
  let isCalling = false
  let calling: Promise<number[]>
  async function run(): Promise<number[]> {
    const latencies: Promise<number>[] = []
    for (let count = 0; isCalling; count++) {
      const startMs = performance.now()
      latencies.push(call(count).then(() => performance.now() - startMs))
      await sleep(CALL_INTERVAL_MS)
    }
    return Promise.all(latencies)
  }
  return {
    startCalls() {
      isCalling = true
      calling = run()
      return 'done'
    },
    /** Responds with the p99 in milliseconds. */
    async stopCalls() {
      isCalling = false
      return String(quantiles(await calling)[1])
    },
  }
}
