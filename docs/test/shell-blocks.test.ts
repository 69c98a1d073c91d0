// Goal: the manual's commands work when pasted into the reader's shell. Method: an interactive zsh without startup
// files, as on a new Mac, must call the same programs with the same arguments as bash. Every program is a stub.
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { sourceFiles } from '@hearsay/bootstrap/source-files.mjs'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import MarkdownIt from 'markdown-it'
import { beforeAll, describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const pages = sourceFiles(root)
  .filter((file) => file.endsWith('.md'))
  .map((file) => ({ file, tokens: new MarkdownIt().parse(readFileSync(join(root, file), 'utf8'), {}) }))

const blocks = pages.flatMap(({ file, tokens }) =>
  tokens.flatMap(({ info, content, map }, index) =>
    /^(sh|bash|zsh|shell|console)$/.test(info)
      ? { place: `${file}:${map![0] + 1}`, code: content, introduction: tokens[index - 2]?.content ?? '' }
      : [],
  ),
)

/** The package manager commands in the tables and sentences of each page. */
const inlineCommands = pages.flatMap(({ file, tokens }) => {
  const commands = tokens
    .flatMap(({ children }) => children ?? [])
    .filter(({ type, content }) => type === 'code_inline' && /^(\w+=\S+ )*(npm|npx|pnpm) /.test(content))
  return commands.length > 0
    ? { place: `${file}, inline`, code: commands.map(({ content }) => content).join('\n') }
    : []
})

const PROGRAMS =
  'bun cd cp curl docker git hearsay hearsayd install kill kubectl mkdir node npm npx pnpm sed sleep sort systemctl yarn'

/** A stub reports its call on stderr. It prints two words, because the shells split variables differently. */
const stub = (name: string) => `${name}() { printf '%s\\n' "called ${name}$(printf ' <%s>' "$@")" >&2; echo one two; }`

/** Returns the calls and the errors, sorted because pipelines and background jobs run concurrently. */
async function paste(shell: string, flags: string[], code: string): Promise<string[]> {
  const child = spawn(shell, flags, {
    cwd: import.meta.dirname,
    env: { PATH: process.env.PATH, PS1: '', PS2: '' },
    stdio: ['pipe', 'ignore', 'pipe'],
    // Otherwise an interactive shell takes over the terminal of the test run.
    detached: true,
  })
  // A restricted shell without a PATH can neither start a program nor write a file, so redirections become arguments.
  const setup = [...PROGRAMS.split(' ').map(stub), 'PATH=/dev/null', 'set -r']
  child.stdin.end([...setup, code.replaceAll(/ (>>?) /g, " '$1' "), 'wait\n'].join('\n'))
  return (await text(child.stderr)).trim().split('\n').sort()
}

it('finds the commands of the manual', () => {
  expect(blocks.length).toBeGreaterThan(50)
  expect(inlineCommands.length).toBeGreaterThan(20)
})

describe.skipIf(process.platform === 'win32')('zsh calls the same programs as bash', () => {
  beforeAll(() => requirePrograms({ zsh: 'zsh' }), 300_000)

  it.each([...blocks, ...inlineCommands])('$place', async ({ code }) => {
    const [bash, zsh] = await Promise.all([
      paste('bash', ['--norc'], code),
      paste('zsh', ['-f', '-i', '--no-prompt-cr', '--no-prompt-sp'], code),
    ])
    expect(bash.filter((line) => !line.startsWith('called '))).toEqual([])
    expect(zsh).toEqual(bash)
  })
})

describe('for PowerShell', () => {
  it('dotted flags have two dashes, because it splits the others at the dot', () => {
    expect([...blocks, ...inlineCommands].filter(({ code }) => /\s-\w[\w-]*\./.test(code))).toEqual([])
  })

  it('a block that needs a POSIX shell says so', () => {
    // In Windows PowerShell, `curl` is another command, `>` writes UTF-16, and quotes within an argument are lost.
    const posixOnly = /^\w+=|[&$>]|\\$|^(curl|printf|for) | '[^' ]*"[^']*'/m
    const unlabelled = blocks.filter(
      ({ code, introduction }) => posixOnly.test(code) && !introduction.includes('POSIX'),
    )
    expect(unlabelled).toEqual([])
  })
})
