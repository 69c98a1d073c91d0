// Lets a test worker import the packages' sources with Node's own loader.

import module from 'node:module'

const hooks = new URL('typescript-hooks.mjs', import.meta.url)
// Node.js 20 has only `register`, which later versions deprecate.
if (module.registerHooks) module.registerHooks({ load: (await import(hooks.href)).load })
else module.register(hooks)
process.setSourceMapsEnabled(true)
