import { readFileSync } from 'node:fs'
import { defineConfig } from 'tsup'
import { library } from '../../tsup.shared.ts'

// msgpackr is bundled. As a dependency, it would install an unused native addon, for which package managers prompt for
// approval.
const license = readFileSync(new URL('LICENSE', import.meta.resolve('msgpackr')), 'utf8')

export default defineConfig({
  ...library(['src/index.ts', 'src/internal.ts', 'src/plain-data.ts']),
  noExternal: ['msgpackr'],
  banner: { js: `/*! With msgpackr:\n\n${license}*/` },
})
