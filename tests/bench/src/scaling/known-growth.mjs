// The cases that miss the aim for a known reason, and the growth that each may reach.

const causes = [
  {
    // They visit every instance, key or ring, so they grow tenfold at worst, and somewhat more with cache misses.
    guard: 15,
    cases: [
      'instances: `GET /api/v1/rings/{key}/lookup`',
      'instances: `hearsay lookup`',
      'keys: `GET /api/v1/overview`, opened anew',
      'rings: `GET /api/v1/rings/{key}`',
    ],
  },
  {
    // Only the usual size fits into the cache of decoded values, and decoding costs about ten cached reads at any size.
    // The same calls on a few keys have the default guard.
    guard: 20,
    cases: ['small-maps: `KvStore.get` in a cycle', 'published: `HearsayNode.published` in a cycle'],
  },
  {
    // All receivers share the process, and there are 14.5 times as many.
    guard: 40,
    cases: ['peers: `HearsayNode.announce`', 'peers: `HearsayNode.broadcast`'],
  },
  {
    // It only copies an array. At the usual size, that takes 2 ns for a key. At the large size, V8 maps fresh pages for
    // each result, whose faults take 30 ns for a key. Sorting or visiting the entries would take ten times as long.
    guard: 148,
    cases: ['keys: `KvStore.keys`'],
  },
]

/** Returns the guard of a case with a known cause, or `undefined`. */
export const knownGuardOf = ({ name, operation }) =>
  causes.find(({ cases }) => cases.includes(`${name}: ${operation}`))?.guard
