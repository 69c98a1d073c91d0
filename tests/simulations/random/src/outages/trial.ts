/** One run: whole nodes exchange messages while the network of the last one fails. */

import { LoadBalancer, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish, runUntil, sleep } from '@hearsay/test-kit/simulation/time.ts'
import { Journal, type JournalResult } from '../harness/journal.ts'
import { type OutageCase, SLOW_BYTES_PER_MS } from './case.ts'
import { runChurn } from './churn.ts'
import { runEpisode } from './episodes.ts'
import { GoMember } from './go-member.ts'
import { judge, judgeChurn, judgeEpisode, judgeMoves, type OutageViolation } from './invariants.ts'
import { runMoves } from './moves.ts'
import { Proxies } from './proxy.ts'
import { Replica } from './replica.ts'

const BALANCER = '10.0.1.1:7946'
const SILENT_SEED = '10.0.1.2:7946'
const SEED_NAME = 'seed.internal'
/** Time from meeting the first peer to the end of the join. */
const JOIN_MS = 200
/** Time for a new cluster to connect, and the duration of the traffic before and after the outage. */
const CALM_MS = 3000
/** Time for members that have declared each other dead to reconnect. */
const RECOVERY_MS = 45_000
/** A member that fell silent is presumed to have stopped after 120 s, and only then causes a gap. */
const SILENCE_MS = 150_000
/** Members that send. More would add cost, but no new situation. */
const SENDERS = 3

export async function outageTrial(each: OutageCase): Promise<JournalResult> {
  const { outage, complication, ending, endingAfterMs, slowValueCount } = each
  const world = new World({ seed: each.seed })
  const random = world.random('network')
  const hosts = new Hosts(world, { delayMs: () => 0.1 + random() * each.maxDelayMs })
  const { network } = hosts
  const proxies = new Proxies(world)
  const journal = new Journal(world)
  const trace = (text: string): void => journal.trace(text)
  const replicas: Replica[] = []
  let successor: Replica | undefined
  let job: Replica | undefined
  const goMembers: GoMember[] = []

  const move = (name: string): void => void hosts.move(name)

  /** Starts a replica, and starts it again, as an orchestrator would, if it could not join. */
  async function start(
    name: string,
    seed: string | readonly string[] | undefined = replicas[0]?.address,
    mustJoin = true,
  ): Promise<Replica> {
    const host = hosts.named(name)
    const isLast = replicas.length === each.size - 1
    network.cut(host.address, SILENT_SEED)
    const seeds = seed === undefined ? [] : [seed].flat()
    const requireJoin = seeds.length > 0 && slowValueCount === 0 && mustJoin
    const options =
      each.dnsLagMs > 0 && isLast
        ? { join: [`${SEED_NAME}:7946`, ...(each.lateJoin === 'silent-seed' ? [SILENT_SEED] : [])] }
        : { join: each.isBalanced ? [BALANCER] : seeds, requireJoin }
    for (;;) {
      const replica = new Replica(world, host, name, trace)
      replica.subscribesLate =
        complication?.subscribeAfterMs !== undefined || each.churn?.receiver === 'late subscriber'
      try {
        await replica.start(proxies, options)
        return replica
      } catch (error) {
        if ((error as { readonly code?: string }).code !== 'JOIN_FAILED' || !each.isBalanced) throw error
        replica.crash()
      }
    }
  }

  async function startGoMember(index: number): Promise<GoMember> {
    const host = hosts.add(`10.0.2.${index + 1}:7946`)
    const member = new GoMember(
      world,
      host,
      `go${index}`,
      proxies,
      trace,
      each.isGoCutOff !== undefined || each.seed % 2 === 0,
    )
    await member.node.start()
    await member.node.join([replicas[0]!.address])
    return member
  }

  async function sendLast(
    sender: Replica,
    { delayMs, channel, ending }: NonNullable<OutageCase['afterHeal']>,
  ): Promise<void> {
    await sleep(world, delayMs)
    await sender.send(channel)
    // The write reopens the connections.
    if (sender !== job) await sender.fill(1).then(() => sleep(world, 50))
    await (ending === 'leave' ? sender.leave(undefined, true) : sender.crash())
  }

  async function end(replica: Replica): Promise<void> {
    proxies.firstByteLagMs = each.requestLagMs ?? 0
    const starting = ending === 'replace' ? start('successor') : undefined
    await sleep(world, endingAfterMs)
    // An orchestrator stops the old replica once it sees the new one, which may still be fetching the store.
    while (starting && !each.requestLagMs && replica.node.member('successor') === undefined) await sleep(world, 100)
    if (complication && ending === 'leave' && complication.subscribeAfterMs === undefined) await replica.fill(1)
    if (ending === 'crash') replica.crash()
    else if (ending !== 'stay') await replica.leave(undefined, each.senderCount === 0)
    if (each.restartAfterMs !== undefined) await sleep(world, each.restartAfterMs)
    if (each.movedEnding) {
      move(replica.name)
      job = await start(replica.name)
      await (each.movedEnding === 'leave' ? job.leave(undefined) : job.publishAndCrash())
    } else successor = await (each.restartAfterMs === undefined ? starting : start(replica.name))
  }

  async function run(): Promise<OutageViolation[]> {
    const running = (): string[] => replicas.filter(({ state }) => state === 'running').map(({ address }) => address)
    if (each.isBalanced)
      new LoadBalancer(network, BALANCER, (client) => {
        const backends = running()
        return random() < 0.5 ? client : (backends[Math.floor(random() * backends.length)] ?? client)
      })
    while (replicas.length < each.size) replicas.push(await finish(world, 'a start', start(`m${replicas.length}`)))
    while (goMembers.length < (each.goCount ?? 0))
      goMembers.push(await finish(world, 'a start', startGoMember(goMembers.length)))
    const affected = replicas.at(-1)!
    await advance(world, each.dnsLagMs)
    world.names.set(SEED_NAME, [replicas[0]!.address.split(':')[0]!])
    if (each.lateJoin === 'inbound') await finish(world, 'a join', replicas[0]!.node.join([affected.address]))
    await runUntil(world, () => each.size === 1 || affected.node.members().length > 1, RECOVERY_MS)
    // The takeover from a young process takes longest, because its successor must first raise its incarnation.
    const isHasty = each.movedEnding !== undefined
    const settle = (durationMs: number): Promise<void> => advance(world, isHasty ? 0 : durationMs)
    await settle(JOIN_MS)
    const wasReady = affected.node.joined
    await finish(world, 'the writes', affected.fill(slowValueCount))
    if (slowValueCount > 0) proxies.bytesPerMs = SLOW_BYTES_PER_MS
    await settle(CALM_MS)
    proxies.passingPackets = each.passingPackets
    for (const replica of replicas.slice(Math.max(0, each.size - (each.senderCount ?? SENDERS)))) replica.work()
    if (each.afterHeal?.sender === 'member') await finish(world, 'a publish', affected.send('topic'))
    await settle(each.afterHeal ? 3 * CALM_MS : CALM_MS)
    const addressOf = (name: string): string => hosts.named(name).address
    const stage = { world, network, proxies, replicas, goMembers, addressOf, move, start, trace }
    if (each.churn) return judgeChurn(await runChurn(each, each.churn, stage), each)
    if (each.episode) return judgeEpisode(await runEpisode(each.episode, stage))
    if (each.moves) return judgeMoves(await runMoves(each.moves, stage))

    trace('OUTAGE BEGINS')
    const cutOff = replicas.slice(-(complication?.cutOffCount ?? 1))
    const others = replicas.slice(0, -cutOff.length)
    const behind = each.isGoCutOff ? goMembers : cutOff
    if (outage?.isBlackhole) for (const { address } of others) network.cut(affected.address, address)
    else if (outage)
      proxies.set({ ...outage, addresses: behind.map(({ address }) => address), peer: replicas[0]!.address })
    const groups = {
      'one cut off': [affected],
      'all cut off': cutOff,
      'one other': others.slice(-1),
      'all others': others,
    }
    const stopping = groups[complication?.stopping ?? 'one cut off']
    for (const replica of replicas)
      if (replica.subscribesLate && !stopping.includes(replica))
        world.schedule(complication!.subscribeAfterMs!, () => void replica.subscribe())
    const ended = Promise.all(stopping.map(end))
    ended.catch(() => {})
    await runUntil(
      world,
      () => outage?.endsAtVerdict === true && behind.at(-1)!.deaths.length > 0,
      outage?.durationMs ?? 0,
    )
    if (each.afterHeal?.sender === 'job') job = await finish(world, 'a start', start('job'))
    proxies.set(undefined)
    if (outage?.isBlackhole) network.heal()
    const healMs = world.now
    trace('OUTAGE ENDS')
    if (each.afterHeal) await finish(world, 'the last message', sendLast(job ?? affected, each.afterHeal))
    await finish(world, 'the ending', ended, SILENCE_MS)
    await advance(world, CALM_MS)
    for (const replica of replicas) replica.rest()
    await advance(world, ending === 'stay' && !each.afterHeal ? RECOVERY_MS : SILENCE_MS)
    return judge({ case: each, replicas, goMembers, job, successor, healMs, wasReady })
  }

  function count(): void {
    journal.count('events', world.eventCount)
    journal.count(`members: ${String(each.size).padStart(2)}`)
    journal.count(`outage: ${outage ? `${outage.mode} ${outage.protocol}` : 'none'}`)
    journal.count(`ending: ${ending}`)
    journal.count('complications', Number(complication !== undefined))
    journal.count('Go members', goMembers.length)
    journal.count('jobs', Number(job !== undefined))
    journal.count('balanced seeds', Number(each.isBalanced))
    journal.count('slow links', Number(slowValueCount > 0))
    for (const { received, gaps } of replicas) {
      journal.count('messages received', received.size)
      journal.count('gaps', gaps.length)
    }
  }

  return journal.record(async () => {
    for (const { checker, what, atMs } of await run().finally(count)) journal.violate(checker, what, atMs)
  })
}
