/** Finds the settings that a member must not lose to an unset variable: its seeds and its directory. */
import { shortened } from '@hearsay/runtime/internal'
import { type Flag, yamlPath } from './flags/flag.ts'
import { flags } from './flags/flags.ts'
import { valueAt } from './mimir.ts'
import type { Expansion, MissingVariable } from './variables.ts'
import { readYaml } from './yaml.ts'
import type { Value } from './yaml-value.ts'

/** Without these, a member would accept writes that reach neither its cluster nor its disk. */
const REQUIRED = ['memberlist.join', 'memberlist.rejoin-seed-nodes', 'data-dir'] as const

export interface UnsetSetting {
  /** The name of the setting's flag. */
  readonly name: string
  readonly path: string
  readonly line: number
  readonly message: string
}

const MARK = /hearsay-unset-(\d+)-/

/**
 * Parses the file with a mark in the place of each unset variable, so that YAML itself decides which setting the
 * variable belongs to, also through an alias.
 */
export function unsetSettings({ text, missing }: Expansion): readonly UnsetSetting[] {
  const unset = missing.filter(({ isUnset }) => isUnset)
  if (unset.length === 0) return []
  let yaml = readYaml(withMarks(text, unset, () => true))
  // A variable on a line of its own may stand for further settings, in whose place a mark is not valid.
  if (yaml.hasSyntaxError) yaml = readYaml(withMarks(text, unset, (offset) => !isAloneOnLine(text, offset)))
  return REQUIRED.flatMap((name) => {
    const path = yamlPath(name, flags[name] as Flag<unknown>)!
    const [key, block] = path.split('.').reverse()
    const parent = block ? valueAt(yaml.root, block) : yaml.root
    const entry = parent.kind === 'block' ? parent.entries().find((each) => each.key === key) : undefined
    const variable = entry && unset[Number(MARK.exec(textOf(entry.value))?.[1])]
    if (!variable) return []
    const shown = shortened(variable.name)
    const message = `uses the unset variable ${shown}; set it, or write \${${shown}:-} if it may be empty`
    return [{ name, path, line: entry.line, message }]
  })
}

function withMarks(text: string, unset: readonly MissingVariable[], isMarked: (offset: number) => boolean): string {
  const parts = unset.map(
    ({ offset }, index) =>
      text.slice(unset[index - 1]?.offset ?? 0, offset) + (isMarked(offset) ? `hearsay-unset-${index}-` : ''),
  )
  return parts.join('') + text.slice(unset.at(-1)!.offset)
}

function isAloneOnLine(text: string, offset: number): boolean {
  const blankLine = /(?<=^[ \t]{0,256})[ \t]{0,256}$/my
  blankLine.lastIndex = offset
  return blankLine.test(text)
}

const textOf = (value: Value): string =>
  (value.kind === 'list' ? value.items() : [value]).map((item) => (item.kind === 'scalar' ? item.text : '')).join()
