// Type-checks installed packages in setups other than ours: two versions side by side, and TypeScript 5 with CommonJS.

import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, posix } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'

const OPTIONS = ['--strict', '--noEmit', '--target', 'es2022', '--types', 'node']
const typecheck = (compiler, folder, ...args) =>
  run(process.execPath, [compiler, ...OPTIONS, '--typeRoots', join(root, 'node_modules/@types'), ...args], folder)

/**
 * TypeScript compares protected members by declaration. The drivers have them, and the simulator's clusters expose
 * their drivers. No package accepts any of these from another one.
 */
const NOMINAL = ['Driver', 'MembershipDriver', 'Turn', '@hearsay/simulator']

/** TypeScript ignores `exports` under `"module": "commonjs"`, and finds further entry points by `typesVersions`. */
export function assertTypesVersions({ name, exports, typesVersions }) {
  const entries = Object.entries(exports).filter(([path]) => path !== '.')
  const expected = Object.fromEntries(entries.map(([path, { types }]) => [posix.normalize(path), [types]]))
  assert.deepEqual(typesVersions?.['*'] ?? {}, expected, `the typesVersions of ${name} differ from its exports`)
}

/** Installs the next version below `folder`, and passes its node and its classes to the installed version. */
export const checkTwoVersions = (folder, packages) =>
  check('the types of two versions are assignable', () => {
    const next = join(folder, 'next')
    const lines = packages.flatMap(({ name }, index) => {
      const copy = join(next, 'node_modules', name)
      cpSync(join(folder, 'node_modules', name), copy, { recursive: true })
      // TypeScript treats copies with the same name and version as one.
      const manifest = JSON.parse(readFileSync(join(copy, 'package.json'), 'utf8'))
      writeFileSync(join(copy, 'package.json'), JSON.stringify({ ...manifest, version: '99.0.0' }))
      writeFileSync(join(folder, `installed-${index}.d.ts`), `export * from '${name}'`)
      const names = Object.keys(createRequire(join(folder, 'index.js'))(name))
      return [
        `import type * as installed${index} from '../installed-${index}'`,
        `import * as next${index} from '${name}'`,
        ...names
          .filter((each) => !NOMINAL.includes(each) && !NOMINAL.includes(name))
          .map((each) => `next${index}.${each} satisfies typeof installed${index}.${each}`),
      ]
    })
    writeFileSync(join(next, 'versions.ts'), lines.join('\n'))
    const compiler = join(root, 'node_modules/typescript7/bin/tsc')
    typecheck(compiler, next, '--skipLibCheck', '--module', 'preserve', 'versions.ts')
  })

const commonJsProgram = `
import { createNode } from '@hearsay/node'
export async function main(): Promise<number> {
  const node = await createNode()
  await node.topic<string>('news').subscribe((news) => news.toUpperCase())
  return node.members().map((member) => member.name.length)[0]
}`

/** Checks a program, and the declarations of every entry point, with the settings of `tsc --init` in TypeScript 5.8. */
export const checkCommonJs = (folder, packages, work) =>
  check('TypeScript 5 with "module": "commonjs" resolves every entry point', () => {
    mkdirSync(work)
    run('npm', ['install', '--prefix', work, '--no-audit', '--no-fund', '--loglevel=error', 'typescript@5.8'], work)
    const entries = packages.flatMap(({ name, exports }) => Object.keys(exports).map((path) => posix.join(name, path)))
    const imports = entries.map((entry, index) => `export * as entry${index} from '${entry}'`)
    writeFileSync(join(folder, 'commonjs.ts'), imports.join('\n') + commonJsProgram)
    const compiler = join(work, 'node_modules/typescript/bin/tsc')
    typecheck(compiler, folder, '--module', 'commonjs', '--esModuleInterop', 'commonjs.ts')
  })
