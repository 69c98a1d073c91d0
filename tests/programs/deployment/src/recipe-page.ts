/** Reads the recipes from the manual, so that tests run the code that readers copy. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export const page: string = readFileSync(join(import.meta.dirname, '../../../../docs/recipes.md'), 'utf8')

/** The code blocks by the file name in their first line, such as `cache.ts`. */
export const recipes: ReadonlyMap<string, string> = new Map(
  Array.from(page.matchAll(/^```ts\n\/\/ (\S+)\n([\s\S]*?)^```$/gm), ([, name = '', code = '']) => [name, code]),
)

/** Runs code with the given variables in scope. */
export const evaluate = (code: string, scope: object) =>
  new Function(...Object.keys(scope), code)(...Object.values(scope))
