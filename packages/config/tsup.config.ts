import { defineConfig } from 'tsup'
import { library } from '../../tsup.shared.ts'

export default defineConfig(library(['src/index.ts', 'src/internal.ts', 'src/internal-client.ts']))
