// Goal: TypeScript's parser, which ts-jest uses, accepts built code wherever esbuild has broken its lines.
import { transformSync } from 'esbuild'
import ts from 'typescript'
import { expect, it } from 'vitest'
import { COMPACT } from '../index.mjs'
import { moveTrailingDots } from '../line-breaks.mjs'

const SOURCE = `export class Sample {
  #items
  check(answer, list) {
    for (answer.item of list) console.log(answer?.bytes instanceof Uint8Array, answer.name in list)
    return this.#items instanceof Map
  }
}`

const errorsIn = (code) => ts.transpileModule(code, { fileName: 'built.js', reportDiagnostics: true }).diagnostics

it('TypeScript parses built code with any line limit', () => {
  const builds = Array.from({ length: 60 }, (_, at) => transformSync(SOURCE, { ...COMPACT, lineLimit: at + 1 }).code)
  expect(builds.flatMap(errorsIn)).not.toHaveLength(0)
  expect(builds.map(moveTrailingDots).flatMap(errorsIn)).toHaveLength(0)
})

it('leaves the text of a template literal unchanged', () => {
  const code = 'export const usage=`Starts a member.\nRun in a terminal.`'
  expect(moveTrailingDots(code)).toBe(code)
})
