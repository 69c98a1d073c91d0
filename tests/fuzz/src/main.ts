/** Runs the stages that the command line selects. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { toHex } from '@hearsay/encoding'
import { runConnections } from './connection-stage.ts'
import { runConsul } from './consul-stage.ts'
import { runCosts } from './cost-stage.ts'
import { runEtcd } from './etcd-stage.ts'
import { Finding } from './finding.ts'
import { runMembers } from './member-stage.ts'
import { type Options, readOptions, type Stage, usage } from './options.ts'
import { runPackets, type StageOptions } from './packet-stage.ts'
import { runPlanted } from './planted.ts'
import { runPresence } from './presence-stage.ts'
import { runRelays } from './relay-stage.ts'
import { replay } from './replay.ts'
import { runStores } from './store-stage.ts'
import { runStreams } from './stream-stage.ts'
import { real } from './subject.ts'
import { runTopics } from './topic-stage.ts'
import { runValues } from './value-stage.ts'

/** Maximum size of an input that is printed. Longer inputs are written to a file. */
const MAX_PRINTED_BYTES = 1024

const say = (line: string): void => console.log(line)

/**
 * Returns the exit status: 0 for no findings, 1 for findings, 2 for invalid arguments. Long failing inputs are saved in
 * `folder`.
 */
export async function main(args: readonly string[], folder: string): Promise<number> {
  let options: Options
  try {
    options = readOptions(args)
  } catch (error) {
    console.error(`fuzz: ${error instanceof Error ? error.message : error}\n${usage}`)
    return 2
  }
  if (options.help) {
    say(usage)
    return 0
  }
  if (options.replay !== undefined) return replay(options.replay, real, say) ? 0 : 1
  if (options.planted) return (await runPlanted(options.seed, say)) ? 0 : 1
  return runRounds(options, folder)
}

async function runRounds(options: Options, folder: string): Promise<number> {
  const { minutes } = options
  const untilMs = minutes === undefined ? Number.POSITIVE_INFINITY : performance.now() + minutes * 60_000
  const findings: Finding[] = []
  // An unhandled rejection is also a finding.
  process.on('unhandledRejection', (error) => {
    findings.push(new Finding('escape', `a promise that is not awaited: ${error}`, undefined, { cause: error }))
  })
  for (let seed = options.seed; ; seed++) {
    say(`seed ${seed}`)
    for (const stage of options.only) {
      // The first round is always complete, so that a short budget skips no stage.
      const found = await runStage(stage, options, seed, seed === options.seed ? Number.POSITIVE_INFINITY : untilMs)
      for (const finding of found) report(finding, seed, stage, folder)
      findings.push(...found)
    }
    if (minutes === undefined || performance.now() >= untilMs) break
  }
  say(
    findings.length === 0
      ? 'nothing found'
      : `FOUND ${findings.length}: ${findings.map(({ kind }) => kind).join(', ')}`,
  )
  return findings.length === 0 ? 0 : 1
}

async function runStage(stage: Stage, options: Options, seed: number, untilMs: number): Promise<readonly Finding[]> {
  const common: Omit<StageOptions, 'count'> = { seed, untilMs, subject: real, say: (line) => say(`${stage}: ${line}`) }
  try {
    const lines = await linesOf(stage, options, common)
    for (const line of lines) say(`${stage}: ${line}`)
    return []
  } catch (error) {
    if (error instanceof Finding) return [error]
    if (error instanceof AggregateError) return error.errors as Finding[]
    throw error
  }
}

async function linesOf(
  stage: Stage,
  { packets, chunks, connections, values, responses, deep }: Options,
  common: Omit<StageOptions, 'count'>,
): Promise<readonly string[]> {
  switch (stage) {
    case 'packets':
      return runPackets({ ...common, count: packets })
    case 'streams':
      return runStreams({ ...common, count: chunks })
    case 'connections':
      return runConnections({ ...common, count: connections })
    case 'relays':
      return runRelays({ ...common, count: Math.ceil(connections / 10) })
    case 'values':
      return runValues({ ...common, count: values })
    case 'topics':
      return runTopics({ ...common, count: values })
    case 'presence':
      return runPresence({ ...common, count: Math.ceil(values / 3) })
    case 'stores':
      return runStores({ ...common, count: Math.ceil(packets * deep) })
    case 'members':
      return runMembers({ ...common, count: Math.ceil(packets * deep) })
    case 'etcd':
      return runEtcd({ ...common, count: responses })
    case 'consul':
      return runConsul({ ...common, count: responses })
    case 'costs': {
      const { lines, findings } = runCosts(real, common.seed)
      for (const line of lines) common.say(line)
      if (findings.length > 0) throw new AggregateError(findings)
      return [`${lines.length} dear inputs within their bounds`]
    }
  }
}

function report({ kind, message, evidence, cause }: Finding, seed: number, stage: Stage, folder: string): void {
  say(`FAIL npm run fuzz -- --seed ${seed} --only ${stage}`)
  say(`  ${kind}: ${message}`)
  if (cause instanceof Error) say(`  ${cause.stack}`)
  if (!evidence) return
  const hex = toHex(evidence.input)
  // `--replay` supports only traffic between members.
  if (stage === 'etcd' || stage === 'consul') return say(`  ${evidence.as}: ${hex}`)
  if (evidence.input.length <= MAX_PRINTED_BYTES) return say(`  ${evidence.as}: npm run fuzz -- --replay ${hex}`)
  mkdirSync(folder, { recursive: true })
  const path = join(folder, `${kind}-${evidence.input.length}-${hex.slice(0, 8)}${hex.slice(-8)}.hex`)
  writeFileSync(path, hex)
  say(`  ${evidence.as}: npm run fuzz -- --replay @${resolve(path)}`)
}
