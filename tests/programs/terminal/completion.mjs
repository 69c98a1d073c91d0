// Tests tab completion of commands, names known to a daemon, flags and files in real bash, zsh and fish. Installs
// missing shells if apt-get may be used. Ends with "N passed, N failed".

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'

const run = join(root, 'tooling/bootstrap/run.mjs')
const folder = mkdtempSync(join(tmpdir(), 'hearsay-completion-'))
const env = { ...process.env, HOME: folder, ZDOTDIR: folder, XDG_CONFIG_HOME: folder, TERM: 'xterm' }
let passed = 0
let failed = 0

requirePrograms({ bash: 'bash', zsh: 'zsh', fish: 'fish' })
const daemon = await start()
try {
  env.HEARSAY_HTTP = daemon.http
  env.PATH = `${programs()}${delimiter}${process.env.PATH}`
  writeFileSync(join(folder, 'gossip.keys'), '')

  // Each input line, with its expected completion.
  const lines = [
    ['hearsay keyg', 'hearsay keygen'],
    ['hearsay kv del', 'hearsay kv delete'],
    ['hearsay lookup work', 'hearsay lookup workers'],
    ['hearsay members --js', 'hearsay members --json'],
    ['hearsayd -memberlist.cluster-label-v', 'hearsayd -memberlist.cluster-label-verification-disabled'],
    ['hearsayd -profile=mi', 'hearsayd -profile=mimir'],
    ['hearsay decode --key-file goss', 'hearsay decode --key-file gossip.keys'],
  ]
  for (const [shell, complete] of Object.entries({ bash: bash, zsh: zsh, fish: fish }))
    for (const [typed, expected] of lines) {
      const completed = complete(typed)
      if (completed === expected) {
        passed++
        console.log(`ok   ${shell}: ${typed}`)
      } else {
        failed++
        console.log(`FAIL ${shell}: ${typed}\nexpected ${expected}\ngot      ${completed}`)
      }
    }
} finally {
  daemon.child.kill('SIGTERM')
  await once(daemon.child, 'exit')
  rmSync(folder, { recursive: true, force: true })
}
console.log(`${passed} passed, ${failed} failed`)
process.exit(failed === 0 ? 0 : 1)

/** Types a line and TAB into an interactive shell, then makes the line an argument of `print`. */
function zsh(typed) {
  const script = `
    zmodload zsh/zpty
    zpty -b inner zsh -f -i
    zpty -w inner 'PS1=; unsetopt zle_bracketed_paste; autoload -Uz compinit; compinit -u -D; eval "$(hearsay completion zsh)"; line() { print -r -- "<<\${BUFFER}>>" >> ${folder}/zsh.out; BUFFER=; zle accept-line }; zle -N line; bindkey "^X" line; print ready > ${folder}/zsh.ready'
    repeat 200; do [[ -s ${folder}/zsh.ready ]] && break; sleep 0.05; done
    zpty -w -n inner $'${typed}\\t\\x18'
    repeat 400; do [[ -s ${folder}/zsh.out ]] && break; zpty -r -t inner ignored; sleep 0.05; done
    cat ${folder}/zsh.out
    zpty -d inner`
  const { stdout } = spawnSync('zsh', ['-f', '-c', script], { env, cwd: folder, encoding: 'utf8', timeout: 60_000 })
  for (const file of ['zsh.out', 'zsh.ready']) rmSync(join(folder, file), { force: true })
  return /<<(.*)>>/.exec(stdout)?.[1]?.trimEnd()
}

/** Types a line and TAB into an interactive bash, and reads the result from readline. */
function bash(typed) {
  const script = `
    eval "$(hearsay completion bash)"
    shown() { printf '<<%s>>\\n' "$READLINE_LINE" >> ${folder}/bash.out; READLINE_LINE=; }
    bind -x '"\\C-x\\C-x": shown'`
  writeFileSync(join(folder, 'rc'), script)
  const input = `${typed}\t\x18\x18\nexit\n`
  spawnSync('script', ['-qec', `bash --rcfile ${folder}/rc -i`, '/dev/null'], {
    env,
    cwd: folder,
    input,
    timeout: 60_000,
  })
  const { stdout } = spawnSync('cat', [join(folder, 'bash.out')], { encoding: 'utf8' })
  rmSync(join(folder, 'bash.out'), { force: true })
  return /<<(.*)>>/.exec(stdout)?.[1]?.trimEnd()
}

/** Completes a line with fish's `complete -C`, which lists the candidates directly. */
function fish(typed) {
  const script = 'hearsay completion fish | source; complete -C $argv[1]'
  const { stdout } = spawnSync('fish', ['--no-config', '-c', script, typed], { env, cwd: folder, encoding: 'utf8' })
  const offered = stdout.trim().split('\n')
  if (offered.length !== 1) return `${offered.length} candidates: ${stdout}`
  return typed.replace(/\S*$/, offered[0].split('\t')[0])
}

/** Creates both executables in a folder, as an installation does. */
function programs() {
  for (const name of ['hearsay', 'hearsayd']) {
    const file = join(folder, name)
    writeFileSync(
      file,
      `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'apps/daemon/bundle', `${name}.js`)}" "$@"\n`,
    )
    chmodSync(file, 0o755)
  }
  return folder
}

/** Starts a daemon that joins a ring. */
async function start() {
  const flags = [
    '-memberlist.bind-addr=127.0.0.1',
    '-memberlist.bind-port=0',
    '-server.http-listen-port=0',
    '-ring.key=workers',
  ]
  const child = spawn(process.execPath, [run, 'hearsayd', '-profile=local', ...flags], {
    // The commands look for the daemon's token in the same home directory.
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const [line] = await once(createInterface({ input: child.stdout }), 'line')
  return { child, http: JSON.parse(line).http }
}
