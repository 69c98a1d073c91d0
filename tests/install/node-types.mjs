// A project made by `tsc --init` lists no types, and skips the errors in declarations. Nothing of ours may silently be
// `any` there, whether or not it has installed Node's types.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { writeStandalone } from '@hearsay/release/standalone.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import ts from 'typescript'

const COMPILER = join(root, 'node_modules/typescript7/bin/tsc')
const DUPLEX = /Type 'Duplex' is not assignable/

/** Uses a stream from each source, on lines 4 to 6. No stream is a number, so each of these lines has an error. */
const program = `import { createNode, defineStream } from '@hearsay/node'
const node = await createNode()
const upload = defineStream('upload')
node.stream(upload).handle((duplex): number => duplex)
export const toMember: number = await node.stream(upload).open('worker')
export const toKey: number = await node.ring('files').stream(upload).open('key')
export const inferred = await node.stream(upload).open('worker')
`

/** `packed` is the result of `unpackedPackages`, and `installInto` that of `strictInstaller`. */
export async function checkNodeTypes(work, packed, installInto) {
  await check("every entry point refers to Node's types", () => Object.values(packed).forEach(assertRefersToNode))
  await check('tsc --init with the packages: a stream is a Duplex', () => {
    const folder = join(work, 'packages')
    installInto(folder, '@hearsay/node')
    writeProject(folder)
    installNodeTypes(folder)
    assertStreamsAre(folder, DUPLEX)
  })
  await check("tsc --init with the standalone package: a stream is a Duplex, or asks for Node's types", () => {
    const folder = join(work, 'standalone')
    writeStandalone(packed, '@hearsay/node', join(folder, 'node_modules/@hearsay/node'))
    writeProject(folder)
    assertStreamsAre(folder, /install @types\/node/)
    installNodeTypes(folder)
    assertStreamsAre(folder, DUPLEX)
  })
}

function writeProject(folder) {
  run(process.execPath, [COMPILER, '--init'], folder)
  writeFileSync(join(folder, 'main.mts'), program)
}

function installNodeTypes(folder) {
  mkdirSync(join(folder, 'node_modules/@types'))
  symlinkSync(join(root, 'node_modules/@types/node'), join(folder, 'node_modules/@types/node'), 'junction')
}

/** The peer lets a strict package manager resolve the reference. It is optional, so that it installs nothing. */
function assertRefersToNode({ folder, manifest }) {
  const { name, exports, peerDependenciesMeta } = manifest
  assert.deepEqual(peerDependenciesMeta?.['@types/node'], { optional: true }, `${name} lacks the peer @types/node`)
  for (const { types } of Object.values(exports)) {
    const { typeReferenceDirectives } = ts.preProcessFile(readFileSync(join(folder, types), 'utf8'))
    assert.ok(
      typeReferenceDirectives.some(({ fileName }) => fileName === 'node'),
      `${types} of ${name} has no reference`,
    )
  }
}

function assertStreamsAre(cwd, message) {
  const { stdout } = spawnSync(process.execPath, [COMPILER, '--noEmit'], { cwd, encoding: 'utf8' })
  const errors = stdout.split('\n').filter((line) => line.includes('error TS'))
  assert.deepEqual(
    errors.map((error) => /^main\.mts\((\d+),/.exec(error)?.[1]),
    ['4', '5', '6'],
    `expected an error for each stream, but the compiler printed: ${stdout}`,
  )
  for (const error of errors) assert.match(error, message)
}
