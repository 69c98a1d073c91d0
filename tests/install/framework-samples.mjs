// Turns the samples of docs/frameworks.md into the files of a project. Only their addresses change.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'

/** The options that put a sample's node on loopback, as source code. */
export const LOOPBACK_OPTIONS = `bindAddress: '127.0.0.1', bindPort: Number(process.env.GOSSIP_PORT ?? 0),
  join: process.env.SEED?.split(',')`

/** Returns the first code block of a page that begins with `start`. */
export function codeBlock(page, start) {
  const blocks = readFileSync(join(root, page), 'utf8').matchAll(/^```\w+\n(.*?)^```$/gms)
  const block = Array.from(blocks, ([, code]) => code).find((code) => code.startsWith(start))
  assert.ok(block, `${page} has no sample that begins with ${start}`)
  return block
}

/** Returns the sample whose first line names `file`. It reads `PORT`, `GOSSIP_PORT` and `SEED` from the environment. */
export const sample = (file) =>
  codeBlock('docs/frameworks.md', `// ${file}\n`)
    .replace('createNode()', `createNode({ ${LOOPBACK_OPTIONS} })`)
    .replace('3000', 'Number(process.env.PORT)')
    .replace('0.0.0.0', '127.0.0.1')

/** Returns samples in the form that {@link writeFiles} takes. */
export const samples = (...files) => Object.fromEntries(files.map((file) => [file, sample(file)]))

/** Like `String.replace`, but throws if the sample no longer contains `pattern`. */
export function replaced(code, pattern, replacement) {
  const result = code.replace(pattern, replacement)
  assert.notEqual(result, code, `the sample does not contain ${pattern}`)
  return result
}

/** Writes `{ path: text }` below `folder`. */
export function writeFiles(folder, files) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}
