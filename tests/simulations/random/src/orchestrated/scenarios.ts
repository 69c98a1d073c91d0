/** Named cases. Each is a setting in which the release 9e50f358 breaks a guarantee. The seed varies only the timing. */
import { maxScanMs, type OrchestratedCase } from './case.ts'

type Scenario = Partial<OrchestratedCase>

export const usual = {
  replicationFactor: 3,
  size: 3,
  controller: 'Deployment',
  isOnDisk: false,
  hasVolumes: false,
  hasHooks: true,
  hasPodNames: true,
  hasCaller: false,
  zoneCount: 0,
  podsPerMachine: 1,
  publishesNotReady: true,
  dnsLagMs: 1000,
  refusesRemoved: false,
  probeMs: 1000,
  maxDelayMs: 2,
  keyCount: 24,
  tokens: 8,
  scanMs: 20,
  steps: 1,
} as const satisfies Scenario

export const onDisk = { controller: 'Parallel', isOnDisk: true, hasVolumes: true } as const satisfies Scenario

export const scenarios = {
  'cut-off-deploy': { steps: [{ name: 'cut-off deploy' }] },
  'late-volumes': { ...onDisk, steps: [{ name: 'full stop', to: 5, lateMs: 20_000 }] },
  'slow-leaves': { size: 12, keyCount: 96, probeMs: 10_000, scanMs: maxScanMs(3), steps: [{ name: 'deploy' }] },
  'missed-writes': { ...onDisk, steps: [{ name: 'restart' }] },
  'failing-handler': { steps: [{ name: 'failing handler' }] },
  'added-hooks': { ...onDisk, size: 5, hasHooks: false, steps: [{ name: 'add hooks' }] },
  'one-of-two': { size: 2, steps: [{ name: 'crash and replace' }] },
  'return-without-last': {
    controller: 'Parallel',
    hasVolumes: true,
    size: 5,
    steps: [{ name: 'full stop', to: 2, lateMs: 0 }],
  },
  'slow-sources': { keyCount: 96, steps: [{ name: 'slow join' }] },
  'hung-drop': { size: 4, steps: [{ name: 'hook fault in a leave', fault: 'drop hangs' }] },
  'failing-source': { steps: [{ name: 'hook fault in a join', fault: 'read throws' }] },
  'overlapping-reads': { size: 6, steps: [{ name: 'scale down', to: 5 }] },
  'other-zone': { ...onDisk, size: 6, zoneCount: 3, steps: [{ name: 'change zone' }] },
  'three-to-one': { steps: [{ name: 'scale down', to: 1 }] },
} as const satisfies Record<string, Scenario>

export type ScenarioName = keyof typeof scenarios

export const scenarioCase = (name: ScenarioName, seed: number): OrchestratedCase => ({
  seed,
  ...usual,
  ...scenarios[name],
})
