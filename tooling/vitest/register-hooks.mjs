// Lets a test worker import the packages' sources with Node's own loader.

import { registerHooks } from 'node:module'
import { load } from './typescript-hooks.mjs'

registerHooks({ load })
process.setSourceMapsEnabled(true)
