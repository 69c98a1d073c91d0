// Goal: hearsay and a Go program that uses client-go leader election compete for one lease, and never hold it at the
// same time.
import { existsSync, mkdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createLeases, kubernetesLeases, type LeaseStore } from '@hearsay/lease'
import { temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { buildCompetitor, GoCompetitor } from '../src/go-competitor.ts'
import { type Kubernetes, startKubernetes } from '../src/servers/kubernetes.ts'

/** Lease duration, the same as in the Go program. */
const LEASE_MS = 3000

let server: Kubernetes
const running: GoCompetitor[] = []
const folder = temporaryFolder()
/** A folder that exists while either process is the leader. */
const mark = join(folder, 'leads')
const compete = (lease: string, more = {}) => {
  const competitor = new GoCompetitor({ kubeconfig: server.fileOf('app'), lease, mark, ...more })
  running.push(competitor)
  return competitor
}
const member = (store: LeaseStore = kubernetesLeases(server.configOf('app'))) =>
  createLeases({ store, durationMs: LEASE_MS, logger: false })
const until = async (holds: () => boolean) => {
  const started = performance.now()
  for (; !holds(); await sleep(5)) if (performance.now() - started > 120_000) throw new Error(`never: ${holds}`)
  return performance.now() - started
}

beforeAll(async () => {
  buildCompetitor()
  server = await startKubernetes()
})
afterEach(async () => {
  await Promise.all(running.splice(0).map((competitor) => competitor.end('SIGKILL')))
  if (existsSync(mark)) rmdirSync(mark)
})
afterAll(() => server?.stop())

it('alternates holding a lease with a Go program, without overlap', async () => {
  const go = compete('turns', { turn: '50ms' })
  const ours = member()
  const fences: number[] = []
  const turnsOfGo = () => go.lines.filter((line) => line === 'done').length
  for (const started = performance.now(); fences.length < 4 || turnsOfGo() < 3; await sleep(500)) {
    if (performance.now() - started > 300_000) throw new Error(`${fences.length} and ${turnsOfGo()} turns`)
    await ours.run('turns', async ({ fence }) => {
      // Creating the folder fails while the Go program leads, and the Go program's attempt fails while we lead.
      mkdirSync(mark)
      await sleep(50)
      rmdirSync(mark)
      fences.push(fence)
    })
  }
  expect(go.lines.filter((line) => !['leading', 'done'].includes(line))).toEqual([])
  expect(fences).toEqual([...new Set(fences)].sort((a, b) => a - b))
})

it('takes over a released lease from a Go holder within a second, and vice versa', async () => {
  const first = compete('clean', { identity: 'first' })
  await until(() => first.lines.includes('leading'))
  const next = member().hold('clean')
  await sleep(1000)
  await first.end('SIGTERM')
  const released = performance.now()
  const held = await next
  expect(performance.now() - released).toBeLessThan(1000)
  const second = compete('clean', { identity: 'second' })
  await sleep(1000)
  expect(second.lines).toEqual([])
  await held.release()
  expect(await until(() => second.lines.includes('leading'))).toBeLessThan(1000)
  const { spec } = await server.leases.readNamespacedLease({ namespace: 'default', name: 'clean' })
  expect(spec).toMatchObject({ holderIdentity: 'second', leaseTransitions: 2 })
})

it('takes over an expired lease from a killed Go holder, and vice versa', async () => {
  const first = compete('killed', { identity: 'first' })
  await until(() => first.lines.includes('leading'))
  // This store can be disconnected on demand, to simulate a crash or a network failure.
  const store = kubernetesLeases(server.configOf('app'))
  let isCut = false
  const cut = new Proxy(store, {
    get: (target, name: keyof LeaseStore) => {
      const value = target[name]
      if (typeof value !== 'function') return value
      return (...args: never[]) =>
        isCut ? Promise.reject(new Error('cut')) : (value as (...args: never[]) => unknown).apply(target, args)
    },
  })
  const next = member(cut).hold('killed')
  await sleep(1000)
  const { spec } = await server.leases.readNamespacedLease({ namespace: 'default', name: 'killed' })
  await first.end('SIGKILL')
  const killedAt = performance.now()
  const held = await next
  expect(Date.now() - new Date(spec!.renewTime!).getTime()).toBeGreaterThanOrEqual(LEASE_MS)
  expect(performance.now() - killedAt).toBeLessThan(LEASE_MS + 2000)
  rmdirSync(mark)

  const second = compete('killed', { identity: 'second' })
  await sleep(1000)
  isCut = true
  const afterMs = await until(() => {
    const isHeld = held.isHeld
    if (second.lines.length > 0 && isHeld) throw new Error('both have it')
    return second.lines.includes('leading')
  })
  expect(afterMs).toBeLessThan(LEASE_MS + 4000)
})
