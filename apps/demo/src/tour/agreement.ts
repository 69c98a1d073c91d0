/** The last chapter, which compares the members' copies of the ring. */
import type { MemberReport } from '../messages.ts'
import { names, type TourCluster } from './tour-cluster.ts'

export async function agreement(cluster: TourCluster): Promise<boolean> {
  const { printer } = cluster
  printer.chapter('8. Do all members agree?', 'Each member reports its copy of the ring.')
  const killed = ['dan', 'finn']
  const expectation: Expectation = { living: names.filter((name) => !killed.includes(name)), killed }
  await cluster.until((reports) => agrees(reports, expectation)).catch(() => {})
  const reports = await cluster.reports()
  for (const report of reports) {
    const wrong = mistakes(report, expectation)
    printer.event({
      chapter: 'agreement',
      what: `${report.name} reports its ring`,
      hash: report.hash.slice(0, 16),
      instances: report.instances.map(({ id, healthy }) => (healthy ? id : `${id} (unhealthy)`)).join(' '),
      ...(wrong.length > 0 && { wrong: wrong.join(', ') }),
    })
  }
  const agreed = agrees(reports, expectation)
  printer.event({ chapter: 'agreement', what: agreed ? 'all members agree' : 'the members do not agree', agreed })
  return agreed
}

/** The expected content of every member's ring. */
export interface Expectation {
  /** IDs of the instances that have registered and are running. */
  readonly living: readonly string[]
  /** IDs of the instances whose process was killed. They must be absent from the ring or unhealthy. */
  readonly killed: readonly string[]
}

/** Lists the differences between one member's ring and the expectation. */
export function mistakes({ instances }: MemberReport, { living, killed }: Expectation): readonly string[] {
  const wrong: string[] = []
  for (const id of living) {
    const instance = instances.find((each) => each.id === id)
    if (!instance) wrong.push(`${id} is missing`)
    else if (!instance.healthy) wrong.push(`${id} runs but is shown unhealthy`)
    else if (instance.state !== 'ACTIVE') wrong.push(`${id} is ${instance.state}, not ACTIVE`)
    else if (instance.tokens === 0) wrong.push(`${id} has no tokens`)
  }
  for (const { id, healthy } of instances) {
    if (killed.includes(id) && healthy) wrong.push(`${id} was killed but is shown healthy`)
    if (!killed.includes(id) && !living.includes(id)) wrong.push(`${id} never registered`)
  }
  return wrong
}

/** Whether all members have the same ring, and it matches the expectation. */
export const agrees = (reports: readonly MemberReport[], expectation: Expectation): boolean =>
  reports.length === expectation.living.length &&
  reports.every((report) => mistakes(report, expectation).length === 0) &&
  new Set(reports.map(({ hash }) => hash)).size === 1
