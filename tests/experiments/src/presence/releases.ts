/** The whole node of a released commit. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { createNode } from '@hearsay/node'
import { checkoutRoot, intoPlace, packagesAt, RELEASED_COMMITS, type Release } from '../../../released/sources.ts'

export async function releasedCreateNode(release: Release): Promise<typeof createNode> {
  const root = checkoutRoot()
  const folder = packagesAt(RELEASED_COMMITS[release])
  const file = join(folder, 'create-node.mjs')
  const flags = ['--bundle', '--platform=node', '--format=esm', '--conditions=@hearsay/source', '--log-level=error']
  if (!existsSync(file))
    intoPlace(file, (fresh) =>
      execFileSync(join(root, 'node_modules', '.bin', 'esbuild'), [...flags, `--outfile=${fresh}`], {
        cwd: folder,
        input: "export { createNode } from '@hearsay/node'",
        env: { ...process.env, NODE_PATH: join(root, 'packages', 'kv', 'node_modules') },
      }),
    )
  return (await import(pathToFileURL(file).href)).createNode
}
