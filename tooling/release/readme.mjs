// Adapts a package's README for the registry, where relative links to the manual would be broken.

import { readFileSync, writeFileSync } from 'node:fs'
import { posix } from 'node:path'

/**
 * Links to files of the repository become links to `base`, such as https://github.com/OWNER/hearsay/blob/main. Code
 * stays as it is.
 */
export function withAbsoluteLinks(markdown, directory, base) {
  return markdown
    .split(/(^```[\s\S]*?^```$)/m)
    .map((part, index) =>
      index % 2 === 1
        ? part
        : part.replace(/\]\((?![a-z]+:|#)([^)\s]+)\)/g, (_, path) => `](${base}/${posix.join(directory, path)})`),
    )
    .join('')
}

/**
 * Makes the links of a README absolute if the repository's web pages are known.
 *
 * @param {string} readme
 * @param {string} directory The package's path in the repository.
 * @param {import('./repository.mjs').Repository} [repository]
 */
export function linkToRepository(readme, directory, { files } = {}) {
  if (files) writeFileSync(readme, withAbsoluteLinks(readFileSync(readme, 'utf8'), directory, files))
}
