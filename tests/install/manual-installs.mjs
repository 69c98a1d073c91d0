// The `npm install` commands that the manual prints, and the versions of npm with which they must work.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'

/**
 * A major version stands for its newest release. 11.19.1 differs from the newest 11: it cannot build a git dependency
 * while an `.npmrc` sets `allow-scripts`.
 */
const NPM_VERSIONS = ['11.19.1', '11', '12']

const INSTALL = /^npm (install|i|add)\b/
/** A line that configures npm for the commands after it in the same block. */
const SETUP = /\.npmrc|^npm (config|pkg) /

/**
 * Returns the distinct install commands of all pages as `{ command, script, source }`. `script` is the command after
 * the setup lines that precede it, and `source` is 'git', 'tarball' or 'registry'.
 */
export function manualInstalls() {
  const installs = new Map()
  for (const page of run('git', ['ls-files', '*.md'], root).trim().split('\n')) {
    const text = readFileSync(join(root, page), 'utf8')
    for (const [, block, inline] of text.matchAll(/^ *```\w*\n([\s\S]*?)^ *```$|`([^`\n]+)`/gm)) {
      const lines = (block ?? inline).split('\n').map((line) => line.trim())
      for (const [index, command] of lines.entries()) {
        // Prose also names the command without arguments.
        if (!INSTALL.test(command) || (inline && command.split(' ').length === 2)) continue
        const script = [...lines.slice(0, index).filter((line) => SETUP.test(line)), command].join('\n')
        const source = command.includes('git+') ? 'git' : command.includes('.tgz') ? 'tarball' : 'registry'
        installs.set(script, { command, script, source })
      }
    }
  }
  return [...installs.values()]
}

/** Installs each tested version of npm below `folder`. Returns `{ version, PATH }`, where that version comes first. */
export function fetchNpms(folder) {
  return NPM_VERSIONS.map((version) => {
    const home = join(folder, `npm-${version}`)
    mkdirSync(home, { recursive: true })
    writeFileSync(join(home, 'package.json'), '{"private":true}')
    run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', `npm@${version}`], home)
    return { version, PATH: `${join(home, 'node_modules', '.bin')}${delimiter}${process.env.PATH}` }
  })
}

/**
 * Runs a script of the manual in the project `folder`, with global packages in its subdirectory `global`. Throws if it
 * fails or if npm warns about install scripts. Returns the seconds of CPU time that it took.
 */
export function runInstall(script, { PATH }, folder, env = {}) {
  const settings = { npm_config_prefix: join(folder, 'global'), npm_config_audit: 'false', npm_config_loglevel: 'warn' }
  const output = run('sh', ['-ec', `exec 2>&1\n${script}\ntimes`], folder, { ...env, ...settings, PATH })
  if (/warn (install|allow)-scripts/.test(output)) throw new Error(`npm warned about install scripts:\n${output}`)
  // The last line has the user and system time of the shell's children.
  const [user, system] = Array.from(output.matchAll(/(\d+)m([\d.]+)s/g), ([, m, s]) => 60 * m + Number(s)).slice(-2)
  return user + system
}

/**
 * Throws unless the packages of ours that a command names can be imported, or, after a global install, both executables
 * run.
 */
export function assertInstalled(command, folder) {
  if (command.includes('--global')) {
    for (const name of ['hearsay', 'hearsayd']) run(join(folder, 'global', 'bin', name), ['--version'], folder)
    return
  }
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const names = Object.keys({ ...dependencies, ...devDependencies })
  if (names.length === 0) throw new Error('nothing was added to package.json')
  const imports = names.filter((name) => name.startsWith('@hearsay/')).map((name) => `import '${name}'`)
  run(process.execPath, ['--input-type=module', '--eval', `${imports.join('\n')}\n`], folder)
}
