import { bundling, library } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

// Every package depends on this one. The few functions that it needs are bundled, so users install and load no more.
export default defineConfig({
  ...library(['src/index.ts', 'src/internal.ts', 'src/host/files.ts']),
  ...bundling({
    '@exodus/bytes': new URL('LICENSE', import.meta.resolve('@exodus/bytes/encoding-lite.js')),
    'fastest-levenshtein': new URL('LICENSE.md', import.meta.resolve('fastest-levenshtein')),
  }),
})
