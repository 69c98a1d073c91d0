const inFolder = (folder, names) => names.map((name) => `${folder}/test/${name}.test.ts`)

/** Test files that take too long for the gate. They run only nightly, most of them with `HEARSAY_TEST_RUNS=full`. */
export const nightlyFiles = [
  ...inFolder('apps/daemon', ['clocks', 'doctor', 'key-rotation', 'reach']),
  ...inFolder('apps/node', ['overload', 'silent-connections', 'topics']),
  ...inFolder('packages/kv', ['accepted-writes', 'large-values']),
  ...inFolder('packages/membership', ['broadcast-queue-scale', 'forged-members', 'forged-suspicions', 'reading-turns']),
  ...inFolder('packages/simulator', ['bytes', 'determinism']),
  ...inFolder('tests/experiments', ['command-line', 'kv/trial', 'messaging', 'replay', 'results', 'ticks', 'workers']),
  'tests/interop/restarts/beside-dskit.test.ts',
  ...inFolder('tests/leases', ['kubernetes-go']),
  ...inFolder('tests/whole-nodes', [
    'absence',
    'callbacks',
    'clock-jumps',
    'clock-skew',
    'presence-cost',
    'topic-laws',
    'store-handover',
    'topic-stalls',
  ]),
]
