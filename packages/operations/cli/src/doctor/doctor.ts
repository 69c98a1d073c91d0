/** `hearsay doctor SEED…`: queries every member, and prints findings with their remedies. */
import { checkSurvey, counted, type Finding, isFault, isIngesterRing, type Survey } from '@hearsay/admin/internal'
import { PartitionState } from '@hearsay/ring'
import type { Connection, ConnectionFlags } from '../connection.ts'
import { exitCodes } from '../errors.ts'
import { type Colour, jsonLine, painted, printable, type View } from '../output.ts'
import { sleep } from '../system.ts'
import { commandLine } from './shell.ts'
import { type Surveyed, takeSurvey } from './survey.ts'

export interface DoctorFlags extends ConnectionFlags {
  readonly ring?: readonly string[]
}

/** Delay before the second survey, so that gossip can propagate a join or a leave. */
const SECOND_SURVEY_DELAY_MS = 1000
/** Maximum number of commands suggested for one finding. */
const MAX_COMMANDS = 50

/** Findings that a member which joins or leaves during the survey can cause. */
const transient: ReadonlySet<Finding['code']> = new Set([
  'CLUSTER_PARTITIONED',
  'MEMBERS_DOWN',
  'MEMBERS_UNREACHABLE',
  'SEEDS_UNREACHABLE',
  'VIEWS_DIFFER',
])

interface Reported extends Finding {
  /** Shell commands that apply the remedy. */
  readonly commands: readonly string[]
}

/**
 * Runs `hearsay doctor` and returns its report and exit status. Rejects with a `CommandError` if no member responds.
 */
export async function doctor(
  connection: Connection,
  flags: DoctorFlags,
  view: View,
): Promise<{ readonly output: string; readonly status: number }> {
  const { surveyed, findings } = await examine(connection, flags.ring)
  const reported = findings.map((finding) => ({ ...finding, commands: commandsFor(finding, surveyed.survey, flags) }))
  return {
    output: view.json ? jsonLine(reportJson(surveyed, reported)) : reportText(surveyed, reported, view.colour),
    status: findings.some(isFault) ? exitCodes.findings : exitCodes.ok,
  }
}

/** Surveys and checks the cluster. A finding that may be transient is reported only if a second survey confirms it. */
async function examine(
  connection: Connection,
  expectedRings: readonly string[] | undefined,
): Promise<{ readonly surveyed: Surveyed; readonly findings: readonly Finding[] }> {
  const first = await takeSurvey(connection, expectedRings)
  const suspected = checkSurvey(first.survey)
  const mayPass = (finding: Finding): boolean => isFault(finding) && transient.has(finding.code)
  if (!suspected.some(mayPass)) return { surveyed: first, findings: suspected }
  await sleep(SECOND_SURVEY_DELAY_MS)
  // Also query members found by the first survey, because the seeds may have restarted since then.
  const seeds = [...connection.seeds, ...first.survey.views.slice(0, 3).map(({ address }) => address)]
  const surveyed = await takeSurvey({ ...connection, seeds }, expectedRings)
  // Match findings by member, since a fault's code can change between surveys, as when an unreachable member becomes
  // suspect.
  const before = new Set(suspected.filter(mayPass).flatMap(({ members = [] }) => members))
  const isConfirmed = (finding: Finding): boolean =>
    !mayPass(finding) || (finding.members ?? []).some((name) => before.has(name))
  return { surveyed, findings: checkSurvey(surveyed.survey).filter(isConfirmed) }
}

/**
 * Returns the `hearsay forget` commands for a finding. They repeat the connection options, except for keys, which are
 * secret.
 */
function commandsFor({ ring, instances = [] }: Finding, { views }: Survey, flags: DoctorFlags): readonly string[] {
  const { config, label, keyFile, profile, transport, key } = flags
  const options = Object.entries({ config, label, 'key-file': keyFile ?? (key && 'KEY_FILE'), profile, transport })
  const seed = views.slice(0, 1).map(({ address }) => address)
  return instances
    .filter(({ liveMember }) => liveMember === null)
    .slice(0, MAX_COMMANDS)
    .map(({ id }) => commandLine('hearsay forget', options, [ring ?? '', id, ...seed]))
}

const reportJson = (
  { survey: { views, silences, rings }, stored, partitionRings }: Surveyed,
  reported: readonly Reported[],
): object => ({
  healthy: !reported.some(isFault),
  members: views.map(({ name, address }) => ({ name, address })),
  unanswered: silences.map(({ address, reason }) => ({ address, reason })),
  rings: rings.map(({ key, store, view, assumed }) => ({ key, store, instances: view.instances.length, assumed })),
  partitionRings: Array.from(partitionRings, ([key, { partitions }]) => ({
    key,
    store: stored.partitionRings.has(key) ? stored.blockOf(key)?.store : 'memberlist',
    partitions: [...partitions.values()].filter(({ state }) => state !== PartitionState.Deleted).length,
  })),
  findings: reported.filter(isFault),
  notes: reported.filter((each) => !isFault(each)),
})

const colours: Readonly<Record<Finding['severity'], Colour>> = { error: 'red', warning: 'yellow', note: 'gray' }

function reportText(
  { survey: { views, rings }, partitionRings }: Surveyed,
  reported: readonly Reported[],
  colour: boolean,
): string {
  const blocks = reported.map(({ severity, code, summary, details, consequences = [], remedy, commands }) =>
    [
      `${painted(`${severity} ${code}`, colour ? colours[severity] : undefined)}: ${printable(summary)}`,
      ...details.map((line) => `  ${printable(line)}`),
      ...consequences.map((each) => `  Consequence (${each.code}): ${printable(each.summary)}`),
      `  Remedy: ${printable(remedy)}`,
      ...commands.map((command) => `    ${command}`),
    ].join('\n'),
  )
  const faults = reported.filter(isFault).length
  const others = partitionRings.size === 0 ? '' : ` and ${counted(partitionRings.size, 'partition ring')}`
  const total = `${faults === 0 ? 'No findings' : counted(faults, 'finding')}. ${counted(views.length, 'member')} answered, with ${counted(rings.length, 'ring')}${others}.`
  const assumptions = rings
    .filter(({ key, assumed }) => isIngesterRing(key) && assumed.length > 0)
    .map(({ key, assumed }) => `Assumed for ${printable(key)}: ${assumed.join(' ')}`)
  return `${[...blocks, [...assumptions, total].join('\n')].join('\n\n')}\n`
}
