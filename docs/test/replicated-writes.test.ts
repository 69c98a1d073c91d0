// The guide's code must be that of examples/ingesters, which the interop suite runs.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const read = (file: string): string => readFileSync(join(import.meta.dirname, '..', '..', file), 'utf8')

it.each(['contracts.js', 'ingester.js', 'distributor.js'])('the guide shows %s unmodified', (file) => {
  const block = `\`\`\`js\n// ${file}\n${read(`examples/ingesters/src/${file}`)}\`\`\``
  expect(read('docs/replicated-writes.md')).toContain(block)
})
