import { program } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

export default defineConfig(program({ hearsayd: 'src/hearsayd.ts', hearsay: 'src/hearsay.ts' }))
