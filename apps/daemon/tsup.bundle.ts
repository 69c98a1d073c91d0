import { program } from '@hearsay/tsup-config'
import { defineConfig } from 'tsup'

export default defineConfig({
  ...program({ hearsayd: 'src/hearsayd.ts', hearsay: 'src/hearsay.ts' }),
  // Bundled CommonJS code (prom-client) still calls `require`, which ES modules lack.
  banner: {
    js: "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);",
  },
})
