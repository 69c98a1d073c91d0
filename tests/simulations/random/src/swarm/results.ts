/** Aggregated swarm results, and the append-only JSON Lines file that stores them. */
import { createHash } from 'node:crypto'
import { appendFileSync, mkdirSync, readFileSync, truncateSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Violation } from '@hearsay/simulator'
import { UsageError } from '../command-line/usage-error.ts'
import type { Span } from './coverage.ts'
import type { TrialResult } from './trial.ts'

/** Counts by name. */
export type Counts = Readonly<Record<string, number>>

/** A seed that violated an invariant. */
export interface Break {
  readonly seed: number
  /** The seed's first violation. */
  readonly violation: Violation
}

/** Aggregated results for a range of seeds, all run with the same sources. */
export interface SwarmResults {
  /** The {@link fingerprint} of the sources. */
  readonly sources: string
  readonly profile: string
  readonly maxNodes: number
  readonly seeds: Span
  readonly nodeHours: number
  readonly events: number
  /** Number of occurrences of each fault. */
  readonly faults: Counts
  /** Number of evaluations of each invariant. */
  readonly evaluations: Counts
  readonly breaks: readonly Break[]
}

/** The parameters that identify a series of runs, which differ only in their seeds. */
export type SwarmKey = Pick<SwarmResults, 'sources' | 'profile' | 'maxNodes'>

const NO_SEEDS: Span = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]

/** Creates an entry with no runs. */
export const emptyEntry = (key: SwarmKey, seeds: Span = NO_SEEDS): SwarmResults => ({
  ...key,
  seeds,
  nodeHours: 0,
  events: 0,
  faults: {},
  evaluations: {},
  breaks: [],
})

/** Adds a run. */
export function withTrial(entry: SwarmResults, seed: number, result: TrialResult): SwarmResults {
  const [violation] = result.violations
  const { nodeHours, events, faults, evaluations } = result
  const breaks = violation ? [{ seed, violation }] : []
  return plus(entry, { ...entry, seeds: [seed, seed], nodeHours, events, faults, evaluations, breaks })
}

/** Sums several entries into one. */
export function total(entries: readonly SwarmResults[], key: SwarmKey): SwarmResults {
  return entries.reduce(plus, emptyEntry(key))
}

const plus = (a: SwarmResults, b: SwarmResults): SwarmResults => ({
  ...a,
  seeds: [Math.min(a.seeds[0], b.seeds[0]), Math.max(a.seeds[1], b.seeds[1])],
  nodeHours: a.nodeHours + b.nodeHours,
  events: a.events + b.events,
  faults: sum(a.faults, b.faults),
  evaluations: sum(a.evaluations, b.evaluations),
  breaks: a.breaks.concat(b.breaks),
})

/**
 * Hashes the bundled program (state machine, simulator and swarm) without its line comments, so that
 * unrelated changes leave the results valid.
 */
export function fingerprint(program = readFileSync(fileURLToPath(import.meta.url), 'utf8')): string {
  const code = program.split('\n').filter((line) => !line.trimStart().startsWith('//'))
  return createHash('sha256').update(code.join('\n')).digest('hex').slice(0, 12)
}

function sum(a: Counts, b: Counts): Counts {
  const counts: Record<string, number> = { ...a }
  for (const [name, count] of Object.entries(b)) counts[name] = (counts[name] ?? 0) + count
  return counts
}

/** The prefix of every line in a results file. */
const OPENING = '{"sources":'

/**
 * Returns the file's entries that match `key`, and prepares the file for appending. Throws a `UsageError` if that is
 * not possible, so that the problem is reported before hours of work.
 */
export function readResults(file: string | undefined, key: SwarmKey): SwarmResults[] {
  if (file === undefined) return []
  const text = prepare(file)
  const whole = text.slice(0, text.lastIndexOf('\n') + 1)
  const lines = whole.split('\n').filter((line) => line !== '')
  const entries = lines.map((line) => read(file, line))
  const rest = text.slice(whole.length)
  if (isCutOff(rest)) truncateSync(file, Buffer.byteLength(whole))
  else if (rest !== '') {
    entries.push(read(file, rest))
    appendFileSync(file, '\n')
  }
  return entries.filter(
    ({ sources, profile, maxNodes }) => sources === key.sources && profile === key.profile && maxNodes === key.maxNodes,
  )
}

/** Adds one line to a file that was opened. */
export function appendResults(file: string | undefined, entry: SwarmResults): void {
  if (file === undefined) return
  appendFileSync(file, `${JSON.stringify({ ...entry, nodeHours: Math.round(entry.nodeHours * 1000) / 1000 })}\n`)
}

function prepare(file: string): string {
  try {
    mkdirSync(dirname(file), { recursive: true })
    appendFileSync(file, '')
    return readFileSync(file, 'utf8')
  } catch (error) {
    throw new UsageError(`--results cannot be added to: ${(error as Error).message}`)
  }
}

/**
 * Whether the text is a partially written line, which would corrupt the next one and whose seeds must run again. Text
 * that does not begin like a results line belongs to an unrelated file, and is left untouched.
 */
const isCutOff = (rest: string): boolean =>
  rest !== '' && OPENING.startsWith(rest.slice(0, OPENING.length)) && entryOf(rest) === undefined

function read(file: string, line: string): SwarmResults {
  const entry = entryOf(line)
  if (!entry) throw new UsageError(`--results: ${file} is damaged, or no file of results: it says ${line.slice(0, 60)}`)
  return entry
}

function entryOf(line: string): SwarmResults | undefined {
  try {
    const entry = JSON.parse(line) as SwarmResults | null
    return Array.isArray(entry?.seeds) ? entry : undefined
  } catch {
    return undefined
  }
}
