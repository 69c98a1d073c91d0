// Tests that an unset variable never starts a daemon without its seeds or its directory.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of files are written so
import { expect, it } from 'vitest'
import { parseConfig, parseSources, problemLines } from '../src/config.ts'

const environment = { EMPTY: '', SET: 'a' }

function problems(fileText: string, ...argv: string[]): string {
  const request = parseConfig(['-config.file=x.yaml', '-config.expand-env', ...argv], environment, undefined, fileText)
  return request.kind === 'invalid' ? problemLines(request.problems) : ''
}

it.each([
  ' ${X}',
  ' $X',
  ' "${X}"',
  ' [${X}]',
  ' [a, "${X}"]',
  '\n    - ${X}',
  '\n    - a\n    - ${X}',
  '\n    - dns+${X}.svc:7946',
  '\n    ${X}',
  ' # the seeds\n\n    ${X}',
])('seeds written as %j are refused', (value) => {
  for (const key of ['join_members', 'rejoin_seed_nodes'])
    for (const after of ['', '\n  bind_port: 1\n'])
      expect(problems(`memberlist:\n  ${key}:${value}${after}`)).toContain(
        `x.yaml:2: memberlist.${key}: uses the unset variable X; set it, or write \${X:-} if it may be empty\n`,
      )
})

it.each([' ${X}', ' "$X"', ' ${X}/hearsay', ' /data/${X}', '\n  ${X}'])('data_dir:%j is refused', (value) => {
  expect(problems(`data_dir:${value}\nprofile: lan\n`)).toMatch(/^x\.yaml:1: data_dir: uses the unset variable X;/)
})

it.each([
  ['an empty default', 'data_dir: ${X:-}\nmemberlist:\n  join_members: ${X:-}\n'],
  ['an empty variable', 'data_dir: ${EMPTY}\nmemberlist:\n  join_members: ["${EMPTY}"]\n'],
  ['an empty seed', "memberlist:\n  join_members: ['']\n"],
  ['a variable in a comment', 'data_dir: /a # $X\nmemberlist:\n  join_members:\n    - $SET\n    # - $X\n'],
  ['a variable in another setting', 'memberlist:\n  join_members: [a]\n  node_name: ${X}\n'],
  ['a variable beside the seeds', 'memberlist: {join_members: [a], node_name: "n${X}"}\n'],
  ['a variable for further settings', 'data_dir: /a\n${X}\nmemberlist:\n  join_members: [a]\n  ${X}\n'],
  ["a server's seeds", 'schema_config: {}\nmemberlist:\n  join_members: ["${X}"]\n'],
])('a file with %s is accepted', (_, text) => {
  expect(problems(text)).toBe('')
})

it.each([
  ['through an alias', 'x-path: &path ${X}\ndata_dir: *path\n'],
  ['beside a variable for further settings', 'profile: lan\ndata_dir: ${X}\n${Y}\n'],
])('an unset variable is refused %s', (_, text) => {
  expect(problems(text)).toMatch(/^x\.yaml:2: data_dir: uses the unset variable X;/)
})

const unset = 'data_dir: ${X}\nmemberlist:\n  join_members: ${X}\n'

it('an unset variable is accepted in a setting that a flag replaces', () => {
  expect(problems(unset, '-data-dir=/a', '-memberlist.join=a')).toBe('')
})

it("a command that only reads the cluster needs none of the daemon's variables", () => {
  const request = parseSources(['-config.file=x.yaml'], 'mimir', { environment, expands: 'infer', fileText: unset })
  expect(request.kind).toBe('run')
})
