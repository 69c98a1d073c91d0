/** The stores of the released commits, so that mixed clusters run the code that users have. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Kv from '@hearsay/kv'
import { checkoutRoot, intoPlace, packagesAt, RELEASED_COMMITS, type Release } from '../../../released/sources.ts'

/** What the simulation uses of a version of `@hearsay/kv`. */
export type KvModule = Pick<typeof Kv, 'KvStore' | 'register'>

export async function releasedKv(release: Release): Promise<KvModule> {
  const root = checkoutRoot()
  const folder = packagesAt(RELEASED_COMMITS[release])
  const file = join(folder, 'kv-store.mjs')
  const flags = ['--bundle', '--platform=node', '--format=esm', '--conditions=@hearsay/source', '--log-level=error']
  if (!existsSync(file))
    intoPlace(file, (fresh) =>
      execFileSync(join(root, 'node_modules', '.bin', 'esbuild'), [...flags, `--outfile=${fresh}`], {
        cwd: folder,
        input: "export { KvStore, register } from '@hearsay/kv'",
        env: { ...process.env, NODE_PATH: join(root, 'packages', 'kv', 'node_modules') },
      }),
    )
  return import(pathToFileURL(file).href)
}
