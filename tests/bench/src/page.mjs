// Generates tests/measurements/speed.md: the results of one full run, and the package sizes.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { markdown, markdownTable } from './table.mjs'

const page = join(import.meta.dirname, '..', '..', 'measurements', 'speed.md')

/** Writes the page. */
export function writePage({ rows, environment, packages }) {
  const { node, go, cpu, libraries, pairs } = environment
  const parts = [
    '# Speed',
    '',
    'This page compares the codec, membership and rings of hearsay with Go, on the same inputs in one run. The ratio is hearsay’s time (or memory)',
    "divided by Go's, the median of the pairs. Compare ratios only within one run; absolute times depend on the machine. The command is",
    '`npm run bench -- --write`, and [bench](../bench/README.md) has the method. [Ring growth](ring-growth.md) has the cost of larger rings, and [sharded state](sharding-speed.md) that of `shardedState`.',
    '',
    `Node ${node}, ${go}, ${libraries.join(', ')}; ${cpu}; ${pairs} pairs.`,
    '',
    ...markdownTable(rows, '95 % interval'),
    '',
    '## Packages',
    '',
    'Size of the tarball, and time of the first `import` in a new process, with everything that the package imports (median of',
    'seven).',
    '',
    ...markdown(
      [
        ['package', 'packed', 'import'],
        ...packages.map(({ name, packedBytes, importMs }) => [
          name,
          `${(packedBytes / 1000).toFixed(1)} kB`,
          `${importMs.toFixed(1)} ms`,
        ]),
      ],
      (column) => column > 0,
    ),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
