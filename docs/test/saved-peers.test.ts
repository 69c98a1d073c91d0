// Goal: the recipe of docs/reference/membership.md rejoins a cluster whose seeds are gone. Method: the printed program
// runs in real processes on loopback, and its peers are nodes in this process.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '@hearsay/node'
import { build } from 'esbuild'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { bundling } from './bundling.ts'

const page = readFileSync(join(import.meta.dirname, '..', 'reference', 'membership.md'), 'utf8')
const recipe = /^```js\n\/\/ saved-peers\.mjs\n([\s\S]*?)^```$/m.exec(page)![1]!
const recipeLabel = /label: '(.*)'/.exec(recipe)?.[1] ?? ''
/** Answers each message of the test with the addresses of the live peers. */
const reporter = `
const report = () => process.send(node.members().filter((m) => !m.isSelf && m.status === 'alive').map((m) => m.address))
process.on('message', report).on('disconnect', () => process.exit())
report()`
const eventually = { timeout: 20_000 }

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-saved-peers-'))
const outfile = join(scratch, 'saved-peers.mjs')
let cwd: string
beforeAll(async () => {
  await build({ ...bundling, stdin: { contents: recipe + reporter, resolveDir: import.meta.dirname }, outfile })
}, 60_000)
beforeEach(() => {
  cwd = mkdtempSync(join(scratch, 'member-'))
})
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const savedPeers = () => readFileSync(join(cwd, 'peers.txt'), 'utf8').split('\n')

/** Starts a peer that never redials a lost member, so that only the recipe can cause a rejoin. */
async function startPeer(seeds: string[] = [], label = recipeLabel) {
  const tuning = { rejoin: { intervalMs: 0 } }
  const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, label, join: seeds, tuning, logger: false })
  onTestFinished(() => node.close())
  return node
}

async function startRecipe(seed: string) {
  const env = { ...process.env, HOST: '127.0.0.1', PORT: '0', SEEDS: seed }
  const child = spawn(process.execPath, [outfile], { cwd, env, stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
  let stderr = ''
  child.stderr!.on('data', (chunk) => {
    stderr += chunk
  })
  const closed = once(child, 'close')
  const kill = async () => {
    child.kill('SIGKILL')
    await closed
  }
  onTestFinished(kill)
  const nextReport = async (): Promise<string[]> => {
    const exited = closed.then(() => Promise.reject(new Error(`the program exited: ${stderr}`)))
    const [addresses] = await Promise.race([once(child, 'message'), exited])
    return addresses
  }
  const peers = () => {
    child.send('report')
    return nextReport()
  }
  return { peersAtStart: await nextReport(), peers, kill, stderr: () => stderr }
}

it('starts without a file, and rejoins through a saved peer after kill -9 when its seed is gone', async () => {
  const seed = await startPeer()
  const first = await startRecipe(seed.address)
  expect(savedPeers()).toEqual([seed.address])
  const peer = await startPeer(seed.members().map(({ address }) => address))
  await expect.poll(savedPeers, eventually).toContain(peer.address)
  await Promise.all([first.kill(), seed.close()])

  expect((await startRecipe(seed.address)).peersAtStart).toContain(peer.address)
})

it('joins its seed and the intact address in a damaged file', async () => {
  const [seed, peer] = [await startPeer(), await startPeer()]
  writeFileSync(join(cwd, 'peers.txt'), `\0\0{"\n127.0.0.1:99999\n${peer.address}\n127.0.`)
  const { peersAtStart } = await startRecipe(seed.address)
  expect(new Set(peersAtStart)).toEqual(new Set([seed.address, peer.address]))
})

it('warns and keeps running if the file cannot be written', async () => {
  // Unlike missing permissions, a directory also stops root.
  mkdirSync(join(cwd, 'peers.tmp'))
  const seed = await startPeer()
  const program = await startRecipe(seed.address)
  const peer = await startPeer(seed.members().map(({ address }) => address))
  await expect.poll(program.peers, eventually).toContain(peer.address)
  await expect.poll(program.stderr, eventually).toContain('could not save the peers')
})

it('does not join clusters with another label or none at saved addresses', async () => {
  const seed = await startPeer()
  const strangers = [await startPeer([], 'another-cluster'), await startPeer([], '')]
  const addresses = strangers.map(({ address }) => address)
  writeFileSync(join(cwd, 'peers.txt'), addresses.join('\n'))
  expect((await startRecipe(seed.address)).peersAtStart).toEqual([seed.address])
  expect(strangers.map((stranger) => stranger.members().length)).toEqual([1, 1])
  expect(savedPeers()).toEqual([seed.address, ...addresses])
})
