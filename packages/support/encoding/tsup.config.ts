import { bundling, library } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

// msgpackr is bundled. As a dependency, it would install an unused native addon, for which package managers prompt for
// approval.
export default defineConfig({
  ...library(['src/index.ts', 'src/internal.ts', 'src/plain-data.ts']),
  ...bundling({ msgpackr: new URL('LICENSE', import.meta.resolve('msgpackr')) }),
})
