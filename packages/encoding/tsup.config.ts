import { readFileSync } from 'node:fs'
import { defineConfig } from 'tsup'
import { library } from '../../tsup.shared.ts'

// msgpackr is built in. As a dependency it would install a native addon, which we do not use and which package managers ask to approve.
const license = readFileSync(new URL('LICENSE', import.meta.resolve('msgpackr')), 'utf8')

export default defineConfig({
  ...library(['src/index.ts', 'src/internal.ts', 'src/plain-data.ts']),
  noExternal: ['msgpackr'],
  banner: { js: `/*! With msgpackr:\n\n${license}*/` },
})
