/** The rate limiter of docs/recipes.md, for tests that run it in their own process. */
import * as crypto from 'node:crypto'
import * as sharding from '@hearsay/sharding'
import { transformSync } from 'esbuild'
import { evaluate, recipes } from './recipe-page.ts'

const modules: Record<string, unknown> = { 'node:crypto': crypto, '@hearsay/sharding': sharding }
const { code } = transformSync(recipes.get('limiter.ts')!, { loader: 'ts', format: 'cjs' })

export const { clusterLimiter } = evaluate(`${code}return module.exports`, {
  module: {},
  require: (name: string) => modules[name],
})
