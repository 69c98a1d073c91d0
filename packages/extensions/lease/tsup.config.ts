import { library } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

// Minifying would remove the comments that keep bundlers from resolving the optional import of postgres.js.
export default defineConfig({ ...library(['src/index.ts', 'src/test-kit.ts']), minifyWhitespace: false })
