import { library } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

export default defineConfig(library(['src/index.ts']))
