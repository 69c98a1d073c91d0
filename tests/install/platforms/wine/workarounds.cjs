// Works around two defects of Wine 8 that Windows does not have. Preloaded into commands that run from source.

const fs = require('node:fs')
const { registerHooks } = require('node:module')
const { fileURLToPath, pathToFileURL } = require('node:url')

// Links look like directories, and only the native realpath resolves them. A package would be loaded twice.
const { native } = fs.realpathSync
fs.realpathSync = Object.assign((/** @type {string} */ path) => native(path), { native })
registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, context)
    if (!found.url.includes('/node_modules/@hearsay/')) return found
    return { ...found, url: pathToFileURL(native(fileURLToPath(found.url))).href }
  },
})

// The TCP keep-alive options are missing, which makes fetch() fail with UNKNOWN.
process.binding('tcp_wrap').TCP.prototype.setKeepAlive = () => 0
