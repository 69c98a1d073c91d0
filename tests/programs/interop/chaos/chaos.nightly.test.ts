// Goal: under real faults, members keep healthy peers, detect failed ones and converge. Method: five memberlist v0.7.0
// processes and five hearsay processes with LAN tuning, in network namespaces. nftables drops packets and counts them.
// Each scenario writes its measurements as one JSON line, which the tests check.

import { afterAll, beforeAll, expect, it } from 'vitest'
import { allNames } from '../src/chaos/cluster.ts'
import { play } from '../src/chaos/course.ts'
import { type Finding, jsonLine, outsideBand, shareOf, total, wrongDeaths } from '../src/chaos/finding.ts'
import { ourMember } from '../src/chaos/our-build.ts'
import { halves } from '../src/chaos/scenarios/cuts.ts'
import { courses } from './courses.ts'

let playing: ReturnType<typeof play>

beforeAll(async () => {
  playing = play(courses(await ourMember()), (finding) => console.log(jsonLine(finding, allNames)))
})

afterAll(() => playing.over)

const found = async (scenario: string): Promise<Finding> => {
  const finding = await playing.findings.get(scenario)
  if (!finding) throw new Error(`no course has ${scenario}`)
  return finding
}

/** Asserts that all running members list the same members at the same addresses, all alive. */
const expectAgreement = ({ agreedMs, differences }: Finding): void => {
  expect(differences).toEqual([])
  expect(agreedMs).toBeDefined()
}

/** Deaths that were declared before the fault ended. */
const meanwhile = ({ deaths, faultSeconds }: Finding): Finding['deaths'] =>
  deaths.filter(({ afterMs }) => afterMs <= faultSeconds * 1000)

/** Asserts that the cut was effective: the links saw packets and dropped all of them. */
const expectCut = ({ links }: Finding): void => {
  expect(total(links, 'udp').seen).toBeGreaterThan(0)
  expect(links.filter(({ seen, dropped }) => seen !== dropped)).toEqual([])
}

it('with a loss of 10 % on every link, no member is declared dead, and suspicions are refuted', async () => {
  const finding = await found('loss of 10 %')
  const udp = finding.links.filter(({ protocol }) => protocol === 'udp')
  expect(udp).toHaveLength(allNames.length * (allNames.length - 1))
  expect(outsideBand(udp, 0.075, 0.125)).toEqual([])
  expect(finding.faultSeconds).toBeGreaterThanOrEqual(60)
  expect(finding.suspicions).toBeGreaterThan(0)
  expect(finding.refuted).not.toEqual([])
  expect(wrongDeaths(finding, [])).toEqual([])
  expectAgreement(finding)
})

it('with a loss of 30 %, all members agree at the end', async () => {
  const finding = await found('loss of 30 %')
  expect(shareOf(total(finding.links, 'udp'))).toBeCloseTo(0.3, 1)
  expect(finding.suspicions).toBeGreaterThan(0)
  expectAgreement(finding)
})

it('with one-way cuts between two members, indirect pings keep both alive', async () => {
  const finding = await found('cut between two')
  expectCut(finding)
  expect(finding.links.filter(({ protocol, seen }) => protocol === 'udp' && seen > 0)).toHaveLength(2)
  expect(wrongDeaths(finding, [])).toEqual([])
  expectAgreement(finding)
})

it.each([
  ['deaf, ours', 'ts-4'],
  ['deaf, Go', 'go-4'],
  ['mute, ours', 'ts-3'],
  ['mute, Go', 'go-3'],
])('%s: no other member is declared dead meanwhile, and all agree at the end', async (scenario, name) => {
  const finding = await found(scenario)
  expectCut(finding)
  expect(finding.suspicions).toBeGreaterThan(0)
  // The isolated member may wrongly declare others dead. After it reconnects, its suspicions may be confirmed before
  // they are refuted (tests/measurements/network-faults.md).
  const byOthers = meanwhile(finding).filter(({ by }) => by !== name)
  expect(wrongDeaths({ deaths: byOthers }, [name])).toEqual([])
  expectAgreement(finding)
})

it.each(['short partition', 'long partition'])(
  '%s: each half declares the other dead, and all agree at the end',
  async (scenario) => {
    const finding = await found(scenario)
    expectCut(finding)
    expect(finding.figures.detectedByAllMs).toBeDefined()
    for (const half of halves) {
      const within = meanwhile(finding).filter(({ by, about }) => half.includes(by) && half.includes(about))
      expect(wrongDeaths({ deaths: within }, [])).toEqual([])
    }
    expectAgreement(finding)
  },
)

it.each([
  // A pause of three seconds may end before any probe of the two members fails.
  ['stop for 3 s', 0],
  ['stop for 20 s', 2],
])('%s: at most the stopped members are declared dead, and all agree at the end', async (scenario, leastSuspicions) => {
  const finding = await found(scenario)
  expect(finding.suspicions).toBeGreaterThanOrEqual(leastSuspicions)
  // Covers all observers: the paused members must not declare the others dead when they resume.
  expect(wrongDeaths(finding, ['go-3', 'ts-3'])).toEqual([])
  expectAgreement(finding)
})
