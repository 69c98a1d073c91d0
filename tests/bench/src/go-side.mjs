// The Go side of the benchmarks. Our test files are compiled once inside a pinned library, and run as a line-protocol
// server.

import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { go, libraryCopy } from '@hearsay/test-kit/go/go-library.mjs'
import { startChild } from './processes/child.mjs'

const bench = join(import.meta.dirname, '..')
const interop = join(bench, '../programs/interop/go')

/** The Go libraries under comparison, by package name. */
export const libraries = {
  memberlist: recorded('github.com/hashicorp/memberlist', 'v0.7.0'),
  snappy: ofDskit('github.com/golang/snappy'),
  dskit: ofDskit('github.com/grafana/dskit'),
}

/**
 * The package that receives our test files, if it is not the library's root package, and extra files for its other
 * packages.
 */
const packages = { dskit: { folder: 'ring', name: 'ring', besides: { 'receive.go': 'kv/memberlist' } } }

/** Returns the output of `go version`. */
export const goVersion = () => go(['version'], bench).trim().replace('go version ', '')

/** Starts the benchmark server of a library, on one core. `ask(line)` resolves with the response. */
export const startGoSide = (name) => startTest(name, 'TestServeBench', {})

/** Starts a complete Go memberlist member. */
export const startGoNode = (options) => startTest('memberlist', 'TestServeNode', options)

const startTest = (library, test, options) =>
  startChild(goBinary(library), ['-test.run', `^${test}$`, '-test.timeout', '0'], {
    ...options,
    env: { GOMAXPROCS: '1' },
  })

/** The version that the golden vectors were recorded with. */
function recorded(module, version) {
  const all = JSON.parse(readFileSync(join(interop, 'vector-recorder', 'libraries.json'), 'utf8'))
  return all.find((each) => each.module === module && each.version === version)
}

/** Returns the module version that the interop suite's dskit peer is built with. */
function ofDskit(module) {
  const sums = readFileSync(join(interop, 'dskit-peer', 'go.sum'), 'utf8').split('\n')
  const [, version, sum] = sums
    .map((line) => line.split(' '))
    .find(([name, of]) => name === module && !of.includes('/'))
  return { module, version, sum }
}

function goBinary(name) {
  const { folder = '.', name: inside = name, besides = {} } = packages[name] ?? {}
  const files = {
    [join(folder, 'hearsay_serve_test.go')]: sourceOf('serve_test.go').replace(/^package bench$/m, `package ${inside}`),
    ...Object.fromEntries(
      readdirSync(join(bench, 'go', name)).map((file) => [
        join(besides[file] ?? folder, `hearsay_${file}`),
        sourceOf(name, file),
      ]),
    ),
  }
  const hash = createHash('sha256').update(JSON.stringify([libraries[name], goVersion(), files]))
  const binary = join(bench, 'bin', `${name}-${hash.digest('hex').slice(0, 16)}`)
  if (existsSync(binary)) return binary
  mkdirSync(join(bench, 'bin'), { recursive: true })
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-bench-'))
  try {
    const copy = libraryCopy(libraries[name], scratch)
    for (const [file, source] of Object.entries(files)) writeFileSync(join(copy, file), source)
    go(['test', '-c', '-vet=off', '-o', binary, `./${folder}`], copy)
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
  return binary
}

const sourceOf = (...path) => readFileSync(join(bench, 'go', ...path), 'utf8')
