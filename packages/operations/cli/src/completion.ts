/** Shell completion. `hearsay complete` finds the candidates, and a script for each shell calls it. */
import { type Flag, type FlagTable, flags } from '@hearsay/config/internal'
import type { Command, Option } from 'commander'
import type { Client } from './client.ts'
import { printable } from './output.ts'
import type { Shell } from './shell-scripts.ts'

interface Candidate {
  readonly word: string
  readonly help?: string
}

/**
 * Returns the completions for a command line, one per line, each followed by a tab and its help. If there are none, the
 * shell completes file names. Keys, members and rings are fetched from the daemon that the line names, if it responds.
 * Never rejects.
 */
export async function complete(
  program: Command,
  shell: Shell,
  line: string,
  clientFor: (options: object) => Client,
): Promise<string> {
  const words = line.trimStart().split(/\s+/)
  const current = words.pop() ?? ''
  const [name = '', ...before] = words
  const candidates = /(^|\/)hearsayd$/.test(name)
    ? flagCandidates(flags, before, current)
    : await commandCandidates(program, before, current, clientFor)
  const offered = candidates.filter(({ word }) => word.startsWith(current))
  return offered.map((candidate) => lineOf(candidate, shell, current)).join('')
}

function lineOf({ word, help }: Candidate, shell: Shell, current: string): string {
  // Bash treats the text after = and : as a word of its own, and replaces only that.
  const kept = shell === 'bash' ? /^.*[=:]/.exec(current)?.[0].length : 0
  return help === undefined || shell === 'bash' ? `${word.slice(kept)}\n` : `${word}\t${help}\n`
}

async function commandCandidates(
  program: Command,
  before: readonly string[],
  current: string,
  clientFor: (options: object) => Client,
): Promise<readonly Candidate[]> {
  const place = placeOf(program, before)
  if (place.command.name() === 'run') return flagCandidates(flags, before.slice(before.indexOf('run') + 1), current)
  if (place.awaits) return (place.awaits.argChoices ?? []).map((word) => ({ word }))
  if (current.startsWith('-')) {
    const options = [
      ...new Set([...place.command.options, ...program.options]),
      { long: '--help', description: 'print this help' },
    ]
    return options.flatMap(({ long, description }) => (long ? [{ word: long, help: description }] : []))
  }
  const commands = place.command.createHelp().visibleCommands(place.command)
  if (commands.length > 0) return commands.map((each) => ({ word: each.name(), help: each.description() }))
  const argument = place.command.registeredArguments[place.argumentCount]
  if (argument?.argChoices) return argument.argChoices.map((word) => ({ word }))
  const path = argument && namesAt[argument.name()]
  const query = argument?.name() === 'key' && current !== '' ? `?${new URLSearchParams({ prefix: current })}` : ''
  return path === undefined ? [] : namesFrom(() => clientFor(place.options), path + query)
}

interface Place {
  readonly command: Command
  /** Number of positional arguments typed so far. */
  readonly argumentCount: number
  /** The option whose value is expected next, if any. */
  readonly awaits: Option | undefined
  /** The values of the options typed so far, keyed by their commander attribute names. */
  readonly options: Readonly<Record<string, string>>
}

function placeOf(program: Command, words: readonly string[]): Place {
  let command = program
  let argumentCount = 0
  let awaits: Option | undefined
  const options: Record<string, string> = {}
  for (const word of words) {
    if (awaits) {
      options[awaits.attributeName()] = word
      awaits = undefined
    } else if (word.startsWith('-') && word !== '-') {
      const [long, value] = word.split('=', 2)
      const option = [...command.options, ...program.options].find((each) => each.long === long)
      if (option && value !== undefined) options[option.attributeName()] = value
      else if (option?.required) awaits = option
    } else {
      const next = command.commands.find((each) => each.name() === word)
      if (next) command = next
      else argumentCount++
    }
  }
  return { command, argumentCount, awaits, options }
}

/** The API path that lists the possible values of each argument. */
const namesAt: Readonly<Record<string, string>> = {
  key: '/api/v1/kv',
  member: '/api/v1/members',
  ring: '/api/v1/rings',
}

async function namesFrom(client: () => Client, path: string): Promise<readonly Candidate[]> {
  type Named = { readonly key?: string; readonly name?: string }
  try {
    const lists = await client().json<Record<string, readonly Named[]>>(path, { signal: AbortSignal.timeout(1000) })
    const names = Object.values(lists).flatMap((list) => list.map(({ key, name = '' }) => key ?? name))
    return names.filter((name) => !/\s/.test(name) && printable(name) === name).map((word) => ({ word }))
  } catch {
    return []
  }
}

/** Completes the flags of hearsayd, and the values of flags with a fixed set of choices. */
function flagCandidates(table: FlagTable, before: readonly string[], current: string): readonly Candidate[] {
  const flagNamed = (name: string) => (Object.hasOwn(table, name) ? table[name] : undefined)
  const [, dashes = '-', typed = '', value] = /^(--?)([^=]*)(=.*)?$/.exec(current) ?? []
  const valuesOf = (flag: Flag<unknown> | undefined, prefix: string) =>
    (flag?.kind.words ?? []).map((word) => ({ word: prefix + word }))
  if (value !== undefined) return valuesOf(flagNamed(typed), `${dashes}${typed}=`)
  const previous = /^--?([^=]+)$/.exec(before.at(-1) ?? '')?.[1]
  const awaits = previous === undefined ? undefined : flagNamed(previous)
  if (awaits && !awaits.kind.isBoolean) return valuesOf(awaits, '')
  return Object.entries(table).map(([name, flag]) => ({
    word: `${dashes}${name}${flag.kind.isBoolean ? '' : '='}`,
    // Keep only the first clause of the help, because shells have little space for it.
    help: flag.help.replace(/[;:] .*/, ''),
  }))
}
