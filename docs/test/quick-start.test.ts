// Runs the README's server as two processes, with the commands of the README, on loopback.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { createNode } from '@hearsay/node'
import { build } from 'esbuild'
import { expect, it, onTestFinished, vi } from 'vitest'
import { bundling } from './bundling.ts'

const root = join(import.meta.dirname, '..', '..')
const { freePort }: { freePort(): Promise<number> } = await import(
  pathToFileURL(join(root, 'tests/kit/processes/free-port.mjs')).href
)
const patiently = { timeout: 60_000, interval: 50 }

interface Reply {
  readonly members: readonly string[]
  readonly views: number
  readonly owner: string
}

/** Bundles the README's server, and returns the means to run its two commands. */
async function quickStart() {
  let page = readFileSync(join(root, 'README.md'), 'utf8')
  // The documented ports may be in use, so they are replaced with free ones.
  const ports = new Map<string, number>()
  for (const port of ['3000', '3001', '7946', '7947']) ports.set(port, await freePort())
  page = page.replace(/\b(300[01]|794[67])\b/g, (port) => String(ports.get(port)))

  const folder = mkdtempSync(join(tmpdir(), 'hearsay-quick-start-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [, contents = ''] = /^```js\n\/\/ server\.mjs\n([\s\S]*?)^```$/m.exec(page)!
  await build({
    ...bundling,
    stdin: { contents, resolveDir: import.meta.dirname },
    outfile: join(folder, 'server.mjs'),
  })

  const commands = Array.from(page.matchAll(/^node (server\.mjs .+)$/gm), ([, line]) => line!.split(' '))
  const call = async (port: string, path = '/cats'): Promise<Reply> =>
    JSON.parse(await (await fetch(`http://127.0.0.1:${ports.get(port)}${path}`)).text())
  const start = async (args: string[], port: string) => {
    const child = spawn(process.execPath, args, { cwd: folder, env: {}, stdio: ['ignore', 'pipe', 'pipe'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    let [output, errors] = ['', '']
    child.stderr.on('data', (data) => (errors += data))
    child.stdout.on('data', (data) => (output += data))
    await vi.waitFor(() => expect(output, errors).toBe(`Open http://127.0.0.1:${ports.get(port)}/cats\n`), patiently)
    return Object.assign(child, { errors: () => errors })
  }
  return { ports, commands, call, start }
}

it('the README’s replicas share members, a counter and a ring when the second starts first, and leave on Ctrl-C', async () => {
  const { ports, commands, call, start } = await quickStart()
  const second = await start(commands[1]!, '3001')
  await start(commands[0]!, '3000')

  // No polling: the replica that starts last has joined the other before it serves.
  const members = ['a: alive', 'b: alive']
  const owner = expect.stringMatching(/^[ab]$/)
  const reply = await call('3000')
  expect(reply).toEqual({ members, views: 1, owner })
  // A browser also requests the icon, which must not count as a view.
  await expect.poll(() => call('3001', '/favicon.ico'), patiently).toMatchObject({ views: 1 })
  expect(await call('3001')).toEqual({ ...reply, views: 2 })

  // A browser opens a spare connection and sends nothing on it, and `server.close()` alone would wait for it.
  const spare = connect(ports.get('3001')!, '127.0.0.1').on('error', () => {})
  await once(spare, 'connect')

  const witness = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, join: [`127.0.0.1:${ports.get('7947')}`] })
  onTestFinished(() => witness.close())
  const left: string[] = []
  witness.on('member', ({ type, member }) => type === 'leave' && left.push(member.address))
  second.kill('SIGINT')
  expect(await once(second, 'exit', { signal: AbortSignal.timeout(20_000) })).toEqual([0, null])
  await expect.poll(() => left, patiently).toEqual([`127.0.0.1:${ports.get('7947')}`])
}, 250_000)

it('the README’s replica says in one line on Ctrl-C that the views it counted alone are lost', async () => {
  const { commands, call, start } = await quickStart()
  const crashed = await start(commands[0]!, '3000')
  const survivor = await start(commands[1]!, '3001')
  crashed.kill('SIGKILL')
  await once(crashed, 'exit')
  expect(await call('3001')).toMatchObject({ views: 1 })

  const earlier = survivor.errors()
  survivor.kill('SIGINT')
  expect(await once(survivor, 'close', { signal: AbortSignal.timeout(60_000) })).toEqual([1, null])
  expect(survivor.errors().slice(earlier.length)).toMatch(/^this member has left, and its writes .*lost.*\n$/)
}, 250_000)
