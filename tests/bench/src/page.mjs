// Generates tests/measurements/speed.md: the results of one full run, and the package sizes.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { markdown, markdownTable } from './table.mjs'

const page = join(import.meta.dirname, '..', '..', 'measurements', 'speed.md')

/** Selects the rows of each group with the median and with the highest ratio. */
const medianAndWorst = (rows) =>
  [...new Set(rows.map(({ group }) => group))].flatMap((name) => {
    const sorted = rows.filter(({ group }) => group === name).sort((a, b) => a.ratio - b.ratio)
    return [...new Set([sorted[(sorted.length - 1) >> 1], sorted.at(-1)])]
  })

/** Writes the page. */
export function writePage({ rows, environment, packages }) {
  const { node, go, cpu, libraries, pairs } = environment
  const parts = [
    '# Speed',
    '',
    'This page compares the codec, membership and rings of hearsay with Go, on the same inputs. It shows the median and the worst item',
    'of each group, by ratio. `npm run bench -- --write` prints all items, and [bench](../bench/README.md#method) has the method.',
    '',
    `Node ${node}, ${go}, ${libraries.join(', ')}; ${cpu}; ${pairs} pairs.`,
    '',
    ...markdownTable(medianAndWorst(rows), '95 % interval'),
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
