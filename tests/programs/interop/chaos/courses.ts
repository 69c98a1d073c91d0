/** The chaos scenarios, spread over four parallel clusters so that a full run takes minutes. */
import type { Course } from '../src/chaos/course.ts'
import { cutBetweenTwo, deaf, mute, partition } from '../src/chaos/scenarios/cuts.ts'
import { loss } from '../src/chaos/scenarios/loss.ts'
import { stop } from '../src/chaos/scenarios/processes.ts'

/** Duration of each packet loss scenario, in seconds. Default 60. */
const lossSeconds = Number(process.env.HEARSAY_CHAOS_SECONDS ?? 60)

/** Returns the courses of a run. `ourProgram` is the path of the hearsay member program. */
export function courses(ourProgram: string): Course[] {
  return [
    {
      // TCP fallback pings mask nearly all packet loss, so only two members use them here.
      options: { label: 'loss', ourProgram, disableTcpPings: (name) => !name.endsWith('-1') },
      scenarios: {
        'loss of 10 %': (cluster) =>
          loss(cluster, { percent: 10, seconds: lossSeconds, chatterPerSecond: 90, isMeasured: true }),
        'loss of 30 %': (cluster) => loss(cluster, { percent: 30, seconds: lossSeconds }),
      },
    },
    {
      options: { label: 'cuts', ourProgram },
      scenarios: {
        'cut between two': (cluster) => cutBetweenTwo(cluster, 20),
        'deaf, ours': (cluster) => deaf(cluster, 'ts-4', 15),
        'deaf, Go': (cluster) => deaf(cluster, 'go-4', 15),
        'mute, ours': (cluster) => mute(cluster, 'ts-3', 15),
        'mute, Go': (cluster) => mute(cluster, 'go-3', 15),
      },
    },
    {
      options: { label: 'halves', ourProgram },
      scenarios: { 'short partition': (cluster) => partition(cluster, 5) },
    },
    {
      options: { label: 'stops', ourProgram },
      scenarios: {
        'stop for 3 s': (cluster) => stop(cluster, ['go-3', 'ts-3'], 3),
        'stop for 20 s': (cluster) => stop(cluster, ['go-3', 'ts-3'], 20),
        // Dead members are kept for 30 s and reaped at the end of a probe pass.
        'long partition': (cluster) => partition(cluster, 45),
      },
    },
  ]
}
