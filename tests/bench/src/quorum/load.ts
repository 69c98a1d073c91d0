/** The commands of a calling process. */
import { answerLines } from '../processes/lines.ts'
import { cpuMs } from '../processes/machine.ts'

/** Makes one call. `worker` is below the number of calls in flight, and has one call at a time. */
export type Call = (turn: number, worker: number) => Promise<unknown>

/** Answers `run NAME IN_FLIGHT COUNT` with the calls per second, and this process's CPU time per call in nanoseconds. */
export function serveCalls(calls: Readonly<Record<string, Call>>, others?: Parameters<typeof answerLines>[0]): void {
  let turn = 0
  answerLines({
    ...others,
    async run([name, inFlight, count]) {
      const call = calls[name!]!
      const made = Number(count)
      const [endTurn, startMs, beforeMs] = [turn + made, performance.now(), cpuMs()]
      const work = async (_: unknown, worker: number): Promise<void> => {
        while (turn < endTurn) await call(turn++, worker)
      }
      await Promise.all(Array.from({ length: Number(inFlight) }, work))
      const rate = (1000 * made) / (performance.now() - startMs)
      return JSON.stringify({ rate, cpuNs: (1e6 * (cpuMs() - beforeMs)) / made })
    },
  })
}
