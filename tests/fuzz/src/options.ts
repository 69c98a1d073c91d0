/** Parses the fuzzer's command line. */
import { parseArgs } from 'node:util'

/** The stages of a run. */
export const stages = [
  'packets',
  'streams',
  'connections',
  'relays',
  'values',
  'topics',
  'presence',
  'stores',
  'members',
  'etcd',
  'consul',
  'costs',
] as const
/** See {@link stages}. */
export type Stage = (typeof stages)[number]

/** The parsed command-line options. */
export interface Options {
  readonly packets: number
  readonly chunks: number
  readonly connections: number
  readonly values: number
  readonly responses: number
  /**
   * Packets sent to complete members, and messages sent to stores, as a fraction of the packets that are only decoded.
   */
  readonly deep: number
  readonly seed: number
  /** Time for which rounds are repeated with new seeds. If `undefined`, one round runs. */
  readonly minutes: number | undefined
  readonly only: readonly Stage[]
  readonly replay: string | undefined
  readonly planted: boolean
  readonly help: boolean
}

/** The output of `--help`. */
export const usage = `npm run fuzz -- [options]
  --packets N    hostile packets to decode (300000)
  --chunks M     hostile pieces of streams to read (50000)
  --connections C  hostile connections to a member, and a tenth as many hops to a relay (10000)
  --values V     values and frames of topics to encode, damage and decode, and a third as many presence updates (30000)
  --responses R  responses of etcd, and of Consul (2000)
  --deep SHARE   packets against whole members, for each that is decoded (0.03)
  --seed S       of the first round (1)
  --minutes T    further rounds, each with the next seed, until the time is over
  --only LIST    some of ${stages.join(',')}
  --replay HEX   reads one input in every way; @FILE for a file of hex digits
  --planted      shows that faults put in on purpose are found`

/** Parses the arguments. Throws an `Error` that describes an invalid argument. */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      packets: { type: 'string', default: '300000' },
      chunks: { type: 'string', default: '50000' },
      connections: { type: 'string', default: '10000' },
      values: { type: 'string', default: '30000' },
      responses: { type: 'string', default: '2000' },
      deep: { type: 'string', default: '0.03' },
      seed: { type: 'string', default: '1' },
      minutes: { type: 'string' },
      only: { type: 'string', default: stages.join(',') },
      replay: { type: 'string' },
      planted: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  const only = values.only.split(',').map((name) => {
    const stage = stages.find((each) => each === name)
    if (!stage) throw new Error(`--only takes some of ${stages.join(',')}, not ${name}`)
    return stage
  })
  return {
    packets: number('packets', values.packets),
    chunks: number('chunks', values.chunks),
    connections: number('connections', values.connections),
    values: number('values', values.values),
    responses: number('responses', values.responses),
    deep: number('deep', values.deep),
    seed: number('seed', values.seed),
    minutes: values.minutes === undefined ? undefined : number('minutes', values.minutes),
    only,
    replay: values.replay,
    planted: values.planted,
    help: values.help,
  }
}

function number(name: string, text: string): number {
  const value = Number(text.replaceAll('_', ''))
  if (!Number.isFinite(value) || value < 0) throw new Error(`--${name} must be a number from 0 on, not ${text}`)
  return value
}
