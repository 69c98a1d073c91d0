// @ts-check
// The settings of tsup. They are JavaScript, because tsup does not compile a package that its configuration imports.

import { readFileSync } from 'node:fs'
import { builtinsByCall } from './builtins.mjs'
import { writeDeclarations } from './declarations.mjs'
import { moveTrailingDots } from './line-breaks.mjs'
import { INTERNAL_ENTRY, OWN_PACKAGE, PUBLIC_ENTRY, throughInternalEntries, writePublicEntry } from './modules.mjs'

/** @typedef {import('tsup').Options} Options */

/** The oldest Node.js that the packages support, as `engines` in their manifests states. */
export const TARGET = 'node26'

/**
 * esbuild emits a class that refers to itself as `var Name = class _Name`, so an uncaught error would print
 * `_NodeError`. This restores the name, padded so that source maps stay valid. The option `keepNames` would instead add
 * a call to the creation of every closure.
 *
 * @param {string} code
 */
function restoreClassNames(code) {
  const names = Array.from(code.matchAll(/\b(\w+)\s?=\s?class\s_\1\b/g), ([, name]) => name)
  return names.length === 0 ? code : code.replace(new RegExp(`(?<![\\w$#])_(${names.join('|')})\\b`, 'g'), ' $1')
}

/**
 * Parsing takes most of the time of an import. Names stay, so that stack traces are readable, and lines stay short,
 * because Node.js prints the line of an uncaught error.
 */
export const COMPACT = { minifyWhitespace: true, minifySyntax: true, lineLimit: 120 }

/**
 * A published library: ESM with one file per entry point, and declarations. Dependencies are not bundled. `andThen`
 * runs after the build.
 *
 * @param {string[]} [entry]
 * @param {() => Promise<void>} [andThen]
 * @returns {Options}
 */
export function library(entry = [PUBLIC_ENTRY], andThen) {
  const hasInternal = entry.includes(INTERNAL_ENTRY)
  const { lineLimit, ...minifying } = COMPACT
  return {
    entry: entry.filter((each) => !hasInternal || each !== PUBLIC_ENTRY),
    format: ['esm'],
    target: TARGET,
    sourcemap: true,
    clean: true,
    ...minifying,
    esbuildOptions(options) {
      options.lineLimit = lineLimit
      // esbuild keeps the directory in which it was loaded, which is wrong when one process builds several packages.
      options.absWorkingDir = process.cwd()
    },
    // Without these two options, tsup marks the imports as external before the plugins see them.
    removeNodeProtocol: false,
    noExternal: [OWN_PACKAGE],
    esbuildPlugins: [throughInternalEntries, builtinsByCall],
    plugins: [{ name: 'repairs', renderChunk: (code) => ({ code: moveTrailingDots(restoreClassNames(code)) }) }],
    async onSuccess() {
      if (hasInternal) await writePublicEntry()
      writeDeclarations(entry)
      await andThen?.()
    },
  }
}

/**
 * Options that bundle dependencies into a library. They replace those of {@link library}, so they repeat its
 * `noExternal`.
 *
 * @param {Readonly<Record<string, URL>>} licenses The license file of each dependency.
 * @returns {Options}
 */
export function bundling(licenses) {
  const notices = Object.entries(licenses).map(([name, file]) => `/*! With ${name}:\n\n${readFileSync(file, 'utf8')}*/`)
  return { noExternal: [OWN_PACKAGE, ...Object.keys(licenses)], banner: { js: notices.join('\n') } }
}

/** Defines `require`, with which bundled CommonJS code loads Node.js modules from inside an ES module. */
export const REQUIRE_BANNER =
  "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);"

/**
 * Options for a program that runs from a checkout. It is bundled from the sources, so it starts without a build of the
 * libraries.
 *
 * @param {Record<string, string>} entry
 * @returns {Options}
 */
export const program = (entry) => ({
  entry,
  outDir: 'bundle',
  format: ['esm'],
  target: TARGET,
  dts: false,
  sourcemap: true,
  clean: true,
  noExternal: [/./],
  banner: { js: REQUIRE_BANNER },
  esbuildOptions(options) {
    options.conditions = ['@hearsay/source']
  },
})
