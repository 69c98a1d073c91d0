// Runs examples/rooms with its one command, and operates its page.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '@hearsay/bootstrap/checkout.mjs'

export const DESKTOP = { viewport: { width: 900, height: 520 } }
export const PHONE = { viewport: { width: 375, height: 667 }, isMobile: true, hasTouch: true }

export async function startRooms(databaseUrl = '') {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-rooms-'))
  const flags = ['--http=0', `--data=${directory}`, '--rate-limit=100000']
  const env = { ...process.env, DATABASE_URL: databaseUrl }
  const child = spawn('npm', ['run', '-s', 'rooms', '--', ...flags], { cwd: root, env })
  const closed = once(child, 'close').finally(() => rmSync(directory, { recursive: true, force: true }))
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data))
  for (; !output.includes('Press Enter'); await sleep(50)) if (child.exitCode !== null) throw new Error(output)
  return {
    directory,
    url: /Chat: +(\S+)/.exec(output)[1],
    livePage: /Live page: (\S+)/.exec(output)[1],
    output: () => output,
    deploy: () => child.stdin.write('\n'),
    gossipAddress: (name) => new RegExp(`${name} is ready .* gossip (\\S+),`).exec(output)[1],
    kill: (name) => process.kill(Number(new RegExp(`${name} is ready .* pid (\\d+)`).exec(output)[1]), 'SIGKILL'),
    /** Resolves with the exit code. */
    async stop() {
      child.kill('SIGINT')
      return (await closed)[0]
    },
  }
}

export async function enter(page, url, author) {
  await page.goto(`${url}/?${new URLSearchParams({ author })}`)
  await page.getByText('Connected to').waitFor()
  return page
}

export async function say(page, text) {
  await page.getByLabel('Message').fill(text)
  await page.getByLabel('Message').press('Enter')
}
