// Tells a package manager's temporary clone, which may be overwritten, from a person's checkout, which may not.

import { root } from '../bootstrap/checkout.mjs'

/** The name of the package manager that runs this script. */
export const manager = process.env.npm_config_user_agent?.split('/')[0]

/** The folders that package managers create for a git dependency. */
const CLONES = [
  // pnpm 12, among the system's temporary files.
  { by: 'pnpm', folder: /[\\/]\.tmp[0-9A-Za-z]{6}$/ },
  // Earlier versions of pnpm, in their store.
  { by: 'pnpm', folder: /[\\/]tmp[\\/]_tmp_\d+_[0-9a-f]{32}$/ },
  // Yarn 1, in its cache.
  { by: 'yarn', folder: /[\\/]\.tmp[\\/][0-9a-f]{32}\.[0-9a-f]+\.prepare$/ },
]

/** npm sets the variable only for the install that it runs in its own clone. */
export const isTemporaryClone = () =>
  Boolean(process.env._PACOTE_NO_PREPARE_) || CLONES.some(({ by, folder }) => by === manager && folder.test(root))
