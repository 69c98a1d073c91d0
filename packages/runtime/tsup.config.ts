import { defineConfig } from 'tsup'
import { bundling, library } from '../../tsup.shared.ts'

// Every package depends on this one. The few functions that it needs are bundled, so users install and load no more.
export default defineConfig({
  ...library(['src/index.ts', 'src/internal.ts', 'src/files.ts']),
  ...bundling({
    '@exodus/bytes': new URL('LICENSE', import.meta.resolve('@exodus/bytes/encoding-lite.js')),
    'fastest-levenshtein': new URL('LICENSE.md', import.meta.resolve('fastest-levenshtein')),
  }),
})
