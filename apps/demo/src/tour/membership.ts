/** The chapters on failure detection and leaving. */
import { now } from '../messages.ts'
import { areAllAlive, growth, TOKENS, type TourCluster } from './tour-cluster.ts'

/** Number of indirect ping requests to wait for. A probe sends three, so the first probes have ended by then. */
const INDIRECT_PINGS = 9

export async function failures(cluster: TourCluster): Promise<void> {
  const { printer } = cluster
  printer.chapter(
    '4. A link breaks, and a member crashes',
    'When a ping gets no ack, other members repeat it. Only if they fail too is the target suspected.',
  )
  const before = await cluster.reports()
  await cluster.separate(['ada'], ['bob'])
  printer.event({ chapter: 'link', what: 'the link between ada and bob is cut' })
  const after = await cluster.until(
    (reports) => growth(before, reports, 'indirectPings') >= INDIRECT_PINGS && areAllAlive(reports),
  )
  const [pings, suspicions] = [growth(before, after, 'indirectPings'), growth(before, after, 'suspicions')]
  printer.event({ chapter: 'link', what: `both are still alive: ${pings} indirect pings, ${suspicions} suspicions` })
  await cluster.heal()
  await crash(cluster)
}

async function crash(cluster: TourCluster): Promise<void> {
  const { printer, members } = cluster
  printer.event({ chapter: 'crash', what: 'dan is killed' })
  const dan = cluster.remove('dan')
  const stops = members.map((member) =>
    member.on('member', ({ event, name, accuser }) => {
      if (name === 'dan' && event === 'suspect')
        printer.event({
          chapter: 'crash',
          what: `${member.name} marks dan as suspect`,
          accuser: accuser === member.name ? undefined : accuser,
        })
    }),
  )
  const failures = members.map((member) =>
    member.next('member', ({ event, name }) => event === 'fail' && name === 'dan'),
  )
  const killedAt = now()
  await dan.end('SIGKILL')
  const { firstAfterMs, lastAfterMs } = delays(killedAt, await Promise.all(failures))
  for (const stop of stops) stop()
  printer.event({ chapter: 'crash', what: 'all members have declared dan dead', firstAfterMs, lastAfterMs })
}

export async function leaveAndReturn(cluster: TourCluster): Promise<void> {
  const { printer, members } = cluster
  printer.chapter(
    '6. A member leaves and rejoins',
    'eve leaves the ring, then the cluster. A new process then starts with the same name.',
  )
  const eve = cluster.remove('eve')
  const leaves = members.map((member) =>
    member.next('member', ({ event, name }) => event === 'leave' && name === 'eve'),
  )
  const { at } = await eve.request({ do: 'leave' })
  const { lastAfterMs } = delays(at, await Promise.all(leaves))
  printer.event({ chapter: 'return', what: 'all members list eve as left rather than dead', lastAfterMs })
  await eve.end()
  await cluster.until((reports) => reports.every(({ instances }) => instances.every(({ id }) => id !== 'eve')))
  const returnedAt = now()
  const { instances } = await cluster.add('eve')
  printer.event({
    chapter: 'return',
    what: 'eve has rejoined and received the whole ring',
    instances: instances.length,
    afterMs: now() - returnedAt,
  })
  await cluster.member('eve').request({ do: 'register', tokens: TOKENS })
  await cluster.member('eve').request({ do: 'propagate' })
}

type Delays = { readonly firstAfterMs: number; readonly lastAfterMs: number }

const delays = (since: number, notices: readonly { readonly at: number }[]): Delays => {
  const eachAfterMs = notices.map(({ at }) => Math.round(at - since))
  return { firstAfterMs: Math.min(...eachAfterMs), lastAfterMs: Math.max(...eachAfterMs) }
}
