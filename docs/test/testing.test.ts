// The guide's sample must be failover-sample.test.ts, which runs as a test of this project.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const read = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8')

it('the guide shows the test unmodified', () => {
  expect(read('../testing.md')).toContain(`\`\`\`typescript\n${read('failover-sample.test.ts')}\`\`\``)
})
