import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'

const biome = join(root, 'node_modules/@biomejs/biome/bin/biome')

/**
 * Formats a generated page as the linter expects it.
 * @param {string} markdown
 */
export const formatted = (markdown) =>
  execFileSync(process.execPath, [biome, 'format', '--stdin-file-path=page.md'], {
    cwd: root,
    input: markdown,
    encoding: 'utf8',
  })
