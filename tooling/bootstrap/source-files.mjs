// Lists the files of the project without git, which a source archive does not have.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Paths relative to `root`, with forward slashes, of all files that its `.gitignore` does not exclude. */
export function sourceFiles(root) {
  const lines = readFileSync(join(root, '.gitignore'), 'utf8').split(/\r?\n/)
  const ignored = ['.git', ...lines].filter((line) => line !== '' && !line.startsWith('#')).map(patternOf)
  const filesIn = (folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = folder + entry.name + (entry.isDirectory() ? '/' : '')
      if (ignored.some((pattern) => pattern.test(path))) return []
      return entry.isDirectory() ? filesIn(path) : entry.isFile() ? [path] : []
    })
  return filesIn('').sort()
}

/** Translates a line of `.gitignore` for paths in which a folder ends with a slash. */
function patternOf(line) {
  if (/^!|\*\*|[?[\\]/.test(line)) throw new Error(`.gitignore: only names, slashes and * are supported, not ${line}`)
  const isAnchored = line.slice(0, -1).includes('/')
  const body = line
    .replace(/^\//, '')
    .replace(/[.+^${}()|]/g, '\\$&')
    .replaceAll('*', '[^/]*')
  return new RegExp(`${isAnchored ? '^' : '(^|/)'}${body}/?$`)
}
