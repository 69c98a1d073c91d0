/** Runs the samples of the package's README that need a server. */
import { readFileSync } from 'node:fs'

const readme = readFileSync(new URL('../../../../packages/extensions/lease/README.md', import.meta.url), 'utf8')

/** Returns the README section under a heading. */
export function sectionOf(heading: string): string {
  const section = readme.split(/^## /m).find((part) => part.startsWith(`${heading}\n`))
  if (section === undefined) throw new Error(`the README has no heading ${heading}`)
  return section
}

/** Runs the first `js` sample below a heading. `modules` is what it imports. */
export async function runSample(heading: string, modules: Readonly<Record<string, object>>): Promise<void> {
  const sample = /^```js\n([\s\S]*?)^```$/m.exec(sectionOf(heading))?.[1]
  if (sample === undefined) throw new Error(`the README has no sample below ${heading}`)
  const code = sample.replace(/^import (.+) from ('.+')$/gm, (_, names: string, module: string) =>
    names.startsWith('{') ? `const ${names} = modules[${module}]` : `const ${names} = modules[${module}].default`,
  )
  const AsyncFunction = Object.getPrototypeOf(async () => {}).constructor as FunctionConstructor
  await new AsyncFunction('modules', code)(modules)
}
