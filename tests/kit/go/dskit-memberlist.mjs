// The memberlist that the dskit peers are built with: the revision of Grafana's fork that dskit used until May 2026.
// The revision that dskit pins now, 1798cf41aca7, is not available as a Go module. It adds snappy compression, whose
// option dskit refers to, so this copy declares that option and ignores it. The peers always compress with LZW.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { libraryCopy } from './go-library.mjs'

const fork = {
  module: 'github.com/grafana/memberlist',
  version: 'v0.3.1-0.20251126142931-6f9f62ab6f86',
  sum: 'h1:aTwfQuroOmOr//QEn9J1MtC4R4CPR9/IbUd8hZrbWKo=',
}

const declarations = `
type CompressionAlgorithm string

const (
	CompressionAlgorithmLZW    CompressionAlgorithm = "lzw"
	CompressionAlgorithmSnappy CompressionAlgorithm = "snappy"
)
`

/** Creates the folder that the module files of the dskit peers name, unless it exists. Returns its path. */
export function dskitMemberlist(root) {
  const bin = join(root, 'tests/programs/interop/bin')
  const folder = join(bin, 'memberlist-6f9f62ab6f86')
  if (existsSync(folder)) return folder
  mkdirSync(bin, { recursive: true })
  const scratch = mkdtempSync(join(bin, 'fork-'))
  try {
    const copy = libraryCopy(fork, scratch)
    const config = join(copy, 'config.go')
    const field = '\tEnableCompression bool\n'
    const source = readFileSync(config, 'utf8').replace(field, `${field}\tCompressionAlgorithm CompressionAlgorithm\n`)
    writeFileSync(config, source + declarations)
    renameSync(copy, folder)
  } catch (error) {
    // Another run may have created it meanwhile.
    if (!existsSync(folder)) throw error
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
  return folder
}
