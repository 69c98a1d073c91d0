// @ts-check
// Replaces the imports of Node.js modules with calls. An `import` reads every export of a module, including the lazy
// ones, and so `node:util` loads worker threads, and `node:crypto` loads Web Crypto.

import { createRequire } from 'node:module'
import { relative } from 'node:path'

const NAMESPACE = 'builtin'
const require = createRequire(import.meta.url)

const LOADER = `
export const builtin = (id) => process.getBuiltinModule(id)
export const builtinExport = (id, name) => builtin(id)[name]`

/**
 * Returns a module with the exports of `id`. The bundler removes those that are not imported.
 *
 * @param {string} id
 */
const standInFor = (id) =>
  [
    `import { builtin, builtinExport } from '${NAMESPACE}'`,
    `export default /* @__PURE__ */ builtin('${id}')`,
    ...Object.keys(require(id)).map(
      (name) => `export const ${name} = /* @__PURE__ */ builtinExport('${id}', '${name}')`,
    ),
  ].join('\n')

/** @type {import('esbuild').Plugin} */
export const builtinsByCall = {
  name: 'builtins-by-call',
  setup(bundler) {
    bundler.onResolve({ filter: /^/, namespace: NAMESPACE }, ({ path }) =>
      path === NAMESPACE ? { path, namespace: NAMESPACE, sideEffects: false } : { path, external: true },
    )
    // Each importer gets its own stand-in, so that a chunk loads only the modules that its own code uses.
    bundler.onResolve({ filter: /^node:/ }, ({ path, kind, importer }) =>
      kind === 'import-statement'
        ? { path, namespace: NAMESPACE, suffix: `?${relative('.', importer)}`, sideEffects: false }
        : undefined,
    )
    bundler.onLoad({ filter: /^/, namespace: NAMESPACE }, ({ path }) => ({
      contents: path === NAMESPACE ? LOADER : standInFor(path),
    }))
  },
}
