// The guide's files must be those of examples/replicated-store, which the deployment suite runs.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const read = (file: string): string => readFileSync(join(import.meta.dirname, '..', '..', file), 'utf8')

it.each(['contracts.js', 'client.js'])('the guide shows %s unmodified', (file) => {
  const block = `\`\`\`js\n// ${file}\n${read(`examples/replicated-store/src/${file}`)}\`\`\``
  expect(read('docs/replicated-store.md')).toContain(block)
})
