// Goal: all members detect a crash, and accept the restarted process at another address. Method: five memberlist v0.7.0
// processes and five hearsay processes with LAN tuning, in network namespaces. Each test continues with the cluster of
// the one before.

import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { allNames, Cluster } from '../src/chaos/cluster.ts'
import { type Finding, jsonLine, wrongDeaths } from '../src/chaos/finding.ts'
import { ourMember } from '../src/chaos/our-build.ts'
import { kill, restartElsewhere } from '../src/chaos/scenarios/processes.ts'

const KILLED = ['go-5', 'ts-5']

let cluster: Cluster

beforeAll(async () => {
  cluster = await Cluster.form({ label: 'crashes', ourProgram: await ourMember() })
})
afterAll(() => cluster?.[Symbol.asyncDispose]())

function expectAgreementWithoutOtherDeaths(finding: Finding): void {
  console.log(jsonLine(finding, allNames))
  expect(wrongDeaths(finding, KILLED)).toEqual([])
  expect(finding.differences).toEqual([])
  expect(finding.agreedMs).toBeDefined()
}

it('killed processes are declared dead by all members, and no others are', async () => {
  const finding = await kill(cluster, KILLED)
  expectAgreementWithoutOtherDeaths(finding)
  expect(finding.figures.detectedByAllMs).toBeDefined()
})

it.each<[string, number]>([
  // Go members keep a dead member's address for 30 s. A restarted hearsay member makes them release it sooner.
  ['ts-5', 10_000],
  ...nightlyOnly<[string, number]>(['go-5', Number.POSITIVE_INFINITY]),
])('the killed process %s comes back under its name at another address', async (name, longestMs) => {
  const finding = await restartElsewhere(cluster, name)
  expectAgreementWithoutOtherDeaths(finding)
  expect(finding.agreedMs).toBeLessThan(longestMs)
})
