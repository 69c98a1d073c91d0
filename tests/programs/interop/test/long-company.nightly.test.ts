// Goal: a hearsay member causes no problems for its peers over a long run. Method: Debian's Serf agents and
// Alertmanagers, two of each, with one hearsay member per pair and light traffic. No log may contain a warning. The
// default run takes 15 s; HEARSAY_COMPANY_MINUTES=60 selects the one-hour run cited in the docs.

import { setTimeout as sleep } from 'node:timers/promises'
import { encodeText } from '@hearsay/encoding'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { Alertmanager } from '../src/agents/alertmanager.ts'
import { SerfAgent } from '../src/agents/serf-agent.ts'
import { keptLog, ourNode } from '../src/our-node.ts'

const minutes = Number(process.env.HEARSAY_COMPANY_MINUTES ?? 0.25)
const rounds = Math.max(3, Math.round(minutes))
const pauseMs = (minutes * 60_000) / rounds

it(
  `Serf agents and Alertmanagers log no warning in ${minutes} minutes with our members`,
  async () => {
    const log = keptLog()
    await using serf = await SerfAgent.start('serf-1')
    await using otherSerf = await SerfAgent.start('serf-2', { join: serf.address })
    await using manager = await Alertmanager.start()
    await using otherManager = await Alertmanager.start({ join: manager.address })
    const { logger } = log
    await using ours = await ourNode('ours', { profile: 'serf', join: [serf.address], tags: { round: '0' }, logger })
    await using observer = await ourNode(undefined, { profile: 'alertmanager', join: [manager.address], logger })
    const heard: string[] = []
    ours.serf?.on('event', ({ name }) => heard.push(name))
    const theirs = [serf, otherSerf, manager, otherManager]

    for (let round = 1; round <= rounds; round++) {
      await otherSerf.event(`event-${round}`)
      ours.serf?.event(`ours-${round}`, encodeText('from ours'))
      await ours.serf?.updateTags({ round: String(round) })
      await otherManager.silence(`silence-${round}`)
      await sleep(pauseMs)
      for (const agent of [serf, otherSerf]) {
        await waitFor('the new tag is there', async () => (await agent.member('ours'))?.tags.round === String(round))
        expect((await agent.member('ours'))?.status).toBe('alive')
        await waitFor('our event is there', () =>
          agent.lines.some((line) => line.includes(`messageUserEventType: ours-${round}`)),
        )
      }
      for (const agent of [manager, otherManager]) {
        expect((await agent.status()).peers.map(({ name }) => name)).toContain(observer.name)
        await waitFor('the silence is there', async () => (await agent.silences()).includes(`silence-${round}`))
      }
      await waitFor('we have their event', () => heard.length >= round)
      expect(theirs.flatMap((agent) => agent.complaints())).toEqual([])
    }
    expect(heard).toEqual(Array.from({ length: rounds }, (_, index) => `event-${index + 1}`))

    await Promise.all([ours.leave(), observer.leave()])
    for (const agent of [serf, otherSerf])
      await waitFor('we have left', async () => (await agent.member('ours'))?.status === 'left')
    expect(theirs.flatMap((agent) => agent.complaints())).toEqual([])
    expect(log.lines.filter(({ level }) => level === 'warn' || level === 'error')).toEqual([])
    const lines = theirs.map((agent) => agent.lines.length).join(', ')
    const suspicions = theirs.flatMap((agent) => agent.lines).filter((line) => /Suspect|as failed/.test(line)).length
    console.log(
      `${minutes} minutes, ${rounds} rounds: ${lines} lines in the four logs; no warning, ${suspicions} suspicions`,
    )
  },
  (minutes + 10) * 60_000,
)
