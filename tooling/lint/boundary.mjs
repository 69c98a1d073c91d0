// Checks the table of allowed imports itself, so that no edit of the table can open the core's boundary.

import { basename, dirname } from 'node:path/posix'

const CORE = ['wire', 'transport', 'membership', 'kv', 'ring']

/** The groups that a group may import from. The core is the packages directly in `packages`. */
const REACH = {
  'packages/support': ['packages/support', 'packages'],
  packages: ['packages', 'packages/support'],
}

/**
 * @param {string[]} folders The folders of all packages and apps.
 * @param {Record<string, Record<string, string>>} layers The packages that each folder may import.
 * @returns {string[]}
 */
export function boundaryProblems(folders, layers) {
  const groupOf = new Map(folders.map((folder) => [basename(folder), dirname(folder)]))
  return folders.flatMap((folder) => {
    const group = dirname(folder)
    if (!Object.hasOwn(layers, folder)) return `${folder}: add it to the layers`
    if (group === 'packages' && !CORE.includes(basename(folder))) return `${folder}: is not core, so move it to a group`
    return Object.keys(layers[folder])
      .filter((name) => REACH[group]?.includes(groupOf.get(name)) === false)
      .map((name) => `${folder}: may import only the core and packages/support, not @hearsay/${name}`)
  })
}
