import { program } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

export default defineConfig(program({ demo: 'src/demo.ts', member: 'src/member.ts' }))
