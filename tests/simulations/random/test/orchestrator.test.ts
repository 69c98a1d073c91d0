/** The orchestrator of the test kit, against the behaviour that the documentation of Kubernetes states. */
import { autoscale } from '@hearsay/test-kit/simulation/orchestrator/autoscaler.ts'
import type { Controller } from '@hearsay/test-kit/simulation/orchestrator/controller.ts'
import { Deployment } from '@hearsay/test-kit/simulation/orchestrator/deployment.ts'
import { Platform } from '@hearsay/test-kit/simulation/orchestrator/platform.ts'
import type { Container, Template } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { HeadlessService } from '@hearsay/test-kit/simulation/orchestrator/service.ts'
import { StatefulSet } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { expect, test } from 'vitest'

class Scene extends Simulation {
  readonly lines: string[] = []
  readonly platform = new Platform(this.world, this.hosts, { maxStartMs: 10, trace: (text) => this.lines.push(text) })

  async start<Kind extends Controller>(controller: Kind, replicas: number): Promise<Kind> {
    controller.scale(replicas)
    await this.settle(controller)
    return controller
  }

  settle(controller: Controller): Promise<void> {
    return this.until(() => controller.isSettled, 600_000)
  }
}

/** A program that is ready at once, and ignores SIGTERM. */
const stubborn: Template = {
  program(container) {
    container.isReady = true
    container.onSigterm = () => {}
  },
}

test('a rolling update of ten pods has at most 13 and at least 8 ready, not counting terminating ones', async () => {
  const scene = new Scene()
  const deployment = await scene.start(new Deployment(scene.platform, 'app', stubborn), 10)
  const old = deployment.pods
  const seen = { active: 0, all: 0, ready: 10 }
  scene.platform.watch(() => {
    const active = deployment.pods.filter(({ isTerminating }) => !isTerminating)
    seen.active = Math.max(seen.active, active.length)
    seen.all = Math.max(seen.all, deployment.pods.length)
    seen.ready = Math.min(seen.ready, active.filter(({ isReady }) => isReady).length)
  })
  deployment.deploy()
  await scene.settle(deployment)
  expect(seen).toEqual({ active: 13, all: 20, ready: 8 })
  expect(new Set([...old, ...deployment.pods].flatMap(({ name, host }) => [name, host!.address])).size).toBe(40)
})

test('a pod that outlasts its grace period is killed after 30 s', async () => {
  const scene = new Scene()
  const [pod] = (await scene.start(new Deployment(scene.platform, 'app', stubborn), 1)).pods
  const { process } = pod!.container!
  pod!.delete()
  await scene.wait(29_999)
  expect(process.state).toBe('running')
  await scene.wait(2)
  expect(process.state).toBe('crashed')
})

test('a container that exits restarts at its address, after delays that double up to five minutes', async () => {
  const scene = new Scene()
  const starts: { atMs: number; address: string }[] = []
  const program = ({ pod, exit }: Container): void => {
    starts.push({ atMs: scene.world.now, address: pod.host!.address })
    exit()
  }
  new Deployment(scene.platform, 'app', { program }).scale(1)
  await scene.wait(1_000_000)
  const delays = starts.slice(1).map(({ atMs }, at) => Math.round((atMs - starts[at]!.atMs) / 1000))
  expect(delays).toEqual([0, 10, 20, 40, 80, 160, 300, 300])
  expect(new Set(starts.map(({ address }) => address)).size).toBe(1)
})

test('a StatefulSet starts its pods in order, updates them in reverse, and keeps their files', async () => {
  const scene = new Scene()
  const set = await scene.start(new StatefulSet(scene.platform, 'app', stubborn, { hasVolumes: true }), 2)
  const diskOf = (name: string) => set.pods.find((pod) => pod.name === name)!.container!.process.options.system.disk
  await scene.finish(diskOf('app-1').mkdir('/kept'))
  set.deploy()
  await scene.settle(set)
  expect(scene.lines.filter((line) => /is (created|ready|terminating)/.test(line)).join(', ')).toBe(
    'app-0 is created, app-0 is ready, app-1 is created, app-1 is ready, ' +
      'app-1 is terminating, app-1 is created, app-1 is ready, app-0 is terminating, app-0 is created, app-0 is ready',
  )
  expect(await scene.finish(Promise.all(['app-0', 'app-1'].map((name) => diskOf(name).readdir('/'))))).toEqual([
    [],
    ['kept'],
  ])
})

test.for([true, false])('with publishNotReadyAddresses %s, DNS follows a lost machine', async (isPublished) => {
  const scene = new Scene()
  const set = new StatefulSet(scene.platform, 'app', stubborn, { policy: 'Parallel' })
  const service = new HeadlessService(scene.platform, set, { publishNotReadyAddresses: isPublished, lagMs: 5000 })
  const [lost] = (await scene.start(set, 2)).pods
  const isListedAfter = (ms: number) => scene.wait(ms).then(() => service.addresses.includes(lost!.host!.address))
  scene.platform.lose(lost!.machine, 400_000)
  expect([await isListedAfter(54_000), await isListedAfter(2000)]).toEqual([true, isPublished])
  expect([await isListedAfter(340_000), lost!.isTerminating, set.pods.includes(lost!)]).toEqual([
    isPublished,
    true,
    true,
  ])
  expect(await isListedAfter(10_000)).toBe(false)
  await scene.settle(set)
})

test('the autoscaler adds four pods or doubles them every 15 s, and scales down after five minutes', async () => {
  const scene = new Scene()
  const deployment = await scene.start(new Deployment(scene.platform, 'app', stubborn), 1)
  const sizeAfter = (ms: number) => scene.wait(ms).then(() => deployment.replicas)
  let load = 18
  autoscale(scene.world, deployment, { min: 1, max: 30, load: () => load })
  expect([await sizeAfter(1), await sizeAfter(15_000), await sizeAfter(15_000)]).toEqual([5, 10, 18])
  load = 2
  expect([await sizeAfter(280_000), await sizeAfter(40_000)]).toEqual([18, 2])
})
