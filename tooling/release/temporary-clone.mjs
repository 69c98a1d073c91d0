// Tells a package manager's temporary clone, which may be overwritten, from a person's checkout, which may not.

import { root } from '../bootstrap/checkout.mjs'

/** The folders that pnpm and Yarn 1 create for a git dependency, in their store and their cache. */
const TEMPORARY_FOLDER = /[\\/](tmp[\\/]_tmp_\d+_[0-9a-f]{32}|\.tmp[\\/][0-9a-f]{32}\.[0-9a-f]+\.prepare)[\\/]?$/

/** npm sets this variable only for the install that it runs in its own clone. */
export const isTemporaryClone = () => Boolean(process.env._PACOTE_NO_PREPARE_) || TEMPORARY_FOLDER.test(root)
