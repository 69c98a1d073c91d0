// Type-checks the given folders, such as `packages/kv`, or else the whole repository.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'

/** The root project, and those that need other compiler options. */
const ALL_PROJECTS = ['.', 'packages/operations/admin/page', 'apps/demo/page', 'examples/rooms']

const folders = process.argv.length > 2 ? process.argv.slice(2) : ALL_PROJECTS
const unknown = folders.find((folder) => !existsSync(resolve(root, folder, 'tsconfig.json')))
if (unknown !== undefined) {
  console.error(`hearsay: "${unknown}" has no tsconfig.json. Name a package's folder, such as packages/kv.`)
  process.exit(2)
}
const compiler = join(root, 'node_modules/typescript7/bin/tsc')
for (const folder of folders) {
  const { status } = spawnSync(process.execPath, [compiler, '-p', folder], { cwd: root, stdio: 'inherit' })
  if (status !== 0) process.exitCode = 1
}
