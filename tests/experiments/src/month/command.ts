/** `npm run simulate -- month`: a rate limiter and a ban list on whole nodes, through a month of daily deploys. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { grouped } from '../swarm/report.ts'
import { type DayReport, monthTrial } from './trial.ts'

const usage = `npm run simulate -- month [options]
  --days N          simulated days; growth is checked from 4 on (30)
  --seed S          odd: fixed names and a dataDir; even: new names, and one replica that is never restarted (1)
  --hit-seconds N   time between two new keys of the rate limiter (9: more keys in 30 days than a store holds)
  --exact           all timers fire on time, which takes several times as long`

/** An idle node wakes ten times a second, which is most of the work of a simulated day. */
const TIMER_SLACK_MS = 20_000

/** The day used as the baseline. The days before it fill the ban list. */
const BASELINE_DAY = 3
/**
 * How much each figure may exceed that of the baseline day. Two things grow by design, and are therefore not in
 * `valueBytes`: the deletion log, by 26 bytes per deletion up to its bound, and the counter of bans, by one count per
 * restart.
 */
const MAX_GROWTH = { keys: 1.5, valueBytes: 1.5, bytesPerCount: 1.1, heapBytes: 1.1 } as const

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      days: { type: 'string', default: '30' },
      seed: { type: 'string', default: '1' },
      'hit-seconds': { type: 'string', default: '9' },
      exact: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const seed = wholeNumber('seed', values.seed, 0)
  const reports: DayReport[] = []
  const trial = monthTrial({
    seed,
    days: wholeNumber('days', values.days, 1),
    kind: seed % 2 === 1 ? 'stateful' : 'stateless',
    hitIntervalMs: 1000 * wholeNumber('hit-seconds', values['hit-seconds'], 1),
    timerSlackMs: values.exact ? 0 : TIMER_SLACK_MS,
  })
  console.log(row('day', 'keys written', 'keys held', 'value bytes', 'bytes per count', 'snapshot bytes', 'heap bytes'))
  try {
    for await (const report of trial) {
      reports.push(report)
      console.log(
        row(
          ...[
            report.day,
            report.hits,
            report.keys,
            report.valueBytes,
            report.bytesPerCount,
            report.snapshotBytes,
            report.heapBytes,
          ].map((each) => grouped(each)),
        ),
      )
    }
  } catch (error) {
    console.error(`seed ${seed} failed ${(error as Error).message}`)
    return 1
  }
  if (reports.length <= BASELINE_DAY) {
    console.log('\nNo entry was lost or returned, and every ring key had one owner. Too few days to check growth.')
    return 0
  }
  const [baseline, last] = [reports[BASELINE_DAY - 1]!, reports.at(-1)!]
  const figures = Object.keys(MAX_GROWTH) as (keyof typeof MAX_GROWTH)[]
  const grown = figures.filter((name) => last[name] > baseline[name] * MAX_GROWTH[name])
  for (const name of grown) console.error(`${name} grew from ${grouped(baseline[name])} to ${grouped(last[name])}`)
  if (grown.length === 0)
    console.log('\nMemory is flat, no entry was lost or returned, and every ring key had one owner.')
  return grown.length === 0 ? 0 : 1
}

const row = (...cells: readonly string[]): string => cells.map((cell) => cell.padStart(16)).join('')
