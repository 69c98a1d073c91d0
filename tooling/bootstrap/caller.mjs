// Finds the directory from which a command was invoked.

/**
 * The directory in which `npm run COMMAND` was typed, for resolving file arguments. npm itself changes to the root of
 * the checkout.
 */
export const callersFolder = (command, environment = process.env) =>
  (environment.npm_lifecycle_event === command && environment.INIT_CWD) || process.cwd()
