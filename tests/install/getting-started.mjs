// Follows docs/getting-started.md as a newcomer does: saves its files and runs its commands, in page order.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'

/** Follows the page in `folder`, where the packages are installed. `write(path, code)` saves a file. */
export async function followGettingStarted(folder, write, node = process.execPath) {
  let page = readFileSync(join(root, 'docs', 'getting-started.md'), 'utf8')
  // The documented ports may be in use, so they are replaced with free ones.
  for (const port of new Set(page.match(/\b700\d\b/g))) page = page.replaceAll(port, String(await freePort()))
  for (const [, name, code] of page.matchAll(/^```js\n\/\/ (\S+)\n([\s\S]*?)^```$/gm))
    await write(join(folder, name), code)
  const [first, second, ask] = Array.from(page.matchAll(/^node (.+)$/gm), ([, line]) => line.split(' '))
  const terminals = []
  const type = (args) => {
    const child = spawn(node, args, { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] })
    const terminal = { child, text: '', ended: once(child, 'close') }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (terminal.text += data))
    terminals.push(terminal)
    return terminal
  }
  /** The jobs in the last line of a worker. */
  const jobsOf = ({ text }) => text.trimEnd().split('\n').at(-1).split(' has ')[1]?.split(', ') ?? []
  const until = async (isTrue) => {
    for (let rounds = 0; !isTrue(); rounds++) {
      if (rounds === 2400) throw new Error(`the workers printed\n${terminals.map(({ text }) => text).join('\n')}`)
      await pause(50)
    }
  }
  try {
    const a = type(first)
    await until(() => jobsOf(a).length > 1)
    const all = jobsOf(a).sort()
    const b = type(second)
    const isShared = () =>
      jobsOf(b).length > 0 &&
      String([...jobsOf(a), ...jobsOf(b)].filter((job) => job !== 'nothing').sort()) === String(all)
    await until(isShared)
    const owner = jobsOf(a).includes('cherry') ? 'a' : 'b'
    const asked = type(ask)
    assert.deepEqual(await asked.ended, [0, null], asked.text)
    assert.equal(asked.text, `cherry was run by ${owner}\n`)
    b.child.kill('SIGINT')
    assert.deepEqual(await b.ended, [0, null], b.text)
    await until(() => String(jobsOf(a).sort()) === String(all))
    a.child.kill('SIGINT')
    assert.deepEqual(await a.ended, [0, null], a.text)
  } finally {
    for (const { child } of terminals) child.kill('SIGKILL')
  }
}
