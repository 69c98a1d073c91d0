// Spares each worker the type stripping and the compilation of unchanged sources, which take over a second. Unlike
// NODE_COMPILE_CACHE, this does not reach the programs that tests spawn.

import { enableCompileCache } from 'node:module'

enableCompileCache()
