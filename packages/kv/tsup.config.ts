import { library } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

export default defineConfig(library(['src/index.ts', 'src/contract.ts', 'src/internal.ts', 'src/laws.ts']))
