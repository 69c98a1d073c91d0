// Passes an installation from the first part of main.mjs to the second, which runs in another process. The packages
// stay outside the checkout, where they cannot resolve its dependencies.

import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { sourceFiles } from '@hearsay/bootstrap/source-files.mjs'

const RECORD = join(root, '.hearsay', 'installed-packages.json')

/**
 * Replaces the kept installation.
 *
 * @param {boolean} isFull
 * @param {() => Promise<import('./main.mjs').Installation>} install
 */
export async function keepInstallation(isFull, install) {
  discard(takeRecord())
  // Hashed first, so that an edit during the build makes the installation stale.
  const inputs = hashInputs(isFull)
  const installation = await install()
  mkdirSync(dirname(RECORD), { recursive: true })
  writeFileSync(RECORD, JSON.stringify({ inputs, installation }))
}

/**
 * Returns the kept installation, unless it is stale. It can be taken only once, because the programs write to it.
 *
 * @param {boolean} isFull
 * @returns {import('./main.mjs').Installation | undefined}
 */
export function takeInstallation(isFull) {
  const record = takeRecord()
  if (record?.inputs === hashInputs(isFull) && existsSync(record.installation.work)) return record.installation
  discard(record)
  return undefined
}

function takeRecord() {
  if (!existsSync(RECORD)) return undefined
  const text = readFileSync(RECORD, 'utf8')
  rmSync(RECORD)
  return JSON.parse(text)
}

function discard(record) {
  if (record) rmSync(record.installation.work, { recursive: true, force: true })
}

function hashInputs(isFull) {
  const hash = createHash('sha256').update(JSON.stringify([process.version, isFull]))
  for (const file of sourceFiles(root)) hash.update(`\0${file}\0`).update(readFileSync(join(root, file)))
  return hash.digest('hex')
}
