// Goal: flags are the same in three processes, also after one is killed or leaves.
// Method: the service as a user runs it.

import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'

const home = join(import.meta.dirname, '..')
const bundle = join(home, 'node_modules', '.cache', `bundle-${process.pid}`)
const data = mkdtempSync(join(tmpdir(), 'flags-'))
const children = []

beforeAll(() => {
  const tsup = join(home, 'node_modules', 'tsup', 'dist', 'cli-default.js')
  execFileSync(process.execPath, [tsup, '--config', 'tsup.bundle.js', '--out-dir', bundle, '--silent'], { cwd: home })
})
afterAll(() => {
  for (const child of children) child.kill('SIGKILL')
  for (const folder of [bundle, data]) rmSync(folder, { recursive: true, force: true })
})

/** Starts a process of the service and waits until it answers. */
async function start(name, ...options) {
  const child = spawn(process.execPath, [join(bundle, 'flag-service.js'), '--name', name, ...options])
  children.push(child)
  let log = ''
  child.stderr.on('data', (chunk) => {
    log += chunk
  })
  const line = await new Promise((resolve, reject) => {
    child.stdout.once('data', resolve)
    child.once('exit', (code) => reject(new Error(`${name} ended with ${code}: ${log}`)))
  })
  const { http, gossip } = JSON.parse(line)
  const ask = async (path, method = 'GET') => (await fetch(http + path, { method })).json()
  const ended = new Promise((resolve) => child.once('exit', resolve))
  return {
    name,
    gossip,
    http,
    ask,
    flags: () => ask('/flags'),
    kill: (signal) => child.kill(signal),
    ended,
    log: () => log,
  }
}

/**
 * Waits for the next save, because a killed process keeps only saved state. The service saves several times a second.
 */
const saved = () => new Promise((resolve) => setTimeout(resolve, 500))

it('three processes share flags, including after one is killed and after one leaves', async () => {
  const a = await start('a', '--data-dir', data)
  const [b, c] = await Promise.all([start('b', '--join', a.gossip), start('c', '--join', a.gossip)])
  await expect.poll(async () => (await c.ask('/members')).length, { timeout: 10_000 }).toBe(3)

  // With `wait`, all processes have the flag by the time the response arrives.
  const { proven } = await a.ask('/flags/new-checkout?wait=1', 'PUT')
  expect(proven.sort()).toEqual(['b', 'c'])
  for (const each of [a, b, c]) expect(await each.flags()).toEqual({ 'new-checkout': true })
  expect(await b.ask('/flags/nothing')).toEqual({ on: false })
  await expect.poll(() => c.log()).toContain('c: new-checkout is on')

  // Neither of two concurrent changes is lost.
  await Promise.all([b.ask('/flags/from%20b', 'PUT'), c.ask('/flags/from-c', 'PUT')])
  const all = { 'from b': true, 'from-c': true, 'new-checkout': true }
  for (const each of [a, b, c]) await expect.poll(each.flags, { timeout: 10_000 }).toEqual(all)

  // A process that was down while a flag was removed does not bring it back.
  await saved()
  a.kill('SIGKILL')
  await a.ended
  await b.ask('/flags/new-checkout', 'DELETE')
  const left = { 'from b': true, 'from-c': true }
  await expect.poll(c.flags, { timeout: 10_000 }).toEqual(left)
  const again = await start('a', '--data-dir', data, '--join', b.gossip)
  for (const each of [again, b, c]) await expect.poll(each.flags, { timeout: 10_000 }).toEqual(left)

  // A process that starts alone has the flags from its disk.
  for (const each of [b, c]) each.kill('SIGTERM')
  expect(await Promise.all([b.ended, c.ended])).toEqual([0, 0])
  await saved()
  again.kill('SIGKILL')
  await again.ended
  expect(await (await start('a', '--data-dir', data)).flags()).toEqual(left)
})

it('the flag service rejects an invalid request with the reason', async () => {
  const lone = await start('lone')
  expect(await lone.ask('/flags?wait=2', 'PUT')).toEqual({ error: 'wait: a share of the members, from 0 to 1' })
  expect(await lone.ask('/flags', 'PUT')).toEqual({ error: 'PUT and DELETE go to /flags/NAME' })
  expect(await lone.ask('/flags/x?wait=1', 'PUT')).toEqual({ proven: [], unproven: [] })
  expect(await lone.flags()).toEqual({ x: true })
})

it('with API_TOKEN, the flags need it', async () => {
  vi.stubEnv('API_TOKEN', 'secret')
  const { http } = await start('guarded').finally(() => vi.unstubAllEnvs())
  const statusWith = async (authorization) => (await fetch(`${http}/flags`, { headers: { authorization } })).status
  expect([await statusWith(''), await statusWith('Bearer wrong'), await statusWith('Bearer secret')]).toEqual([
    401, 401, 200,
  ])
})

it('the three services of compose.yaml form a cluster regardless of start order', async () => {
  const compose = readFileSync(join(home, 'compose.yaml'), 'utf8')
  const services = [...compose.matchAll(/^ {2}(\w+):\n.*\n {4}command: node \/app\/flag-service\.js (.+)$/gm)]
  expect(services.map(([, name]) => name)).toEqual(['shop', 'billing', 'mail'])
  // The container host names are replaced with loopback ports.
  const ports = Object.fromEntries(await Promise.all(services.map(async ([, name]) => [name, await freePort()])))
  const started = await Promise.all(
    services.map(([, name, command]) => {
      const options = command
        .replace('--listen 0.0.0.0', '--listen 127.0.0.1')
        .replace('--http 8080', '--http 0')
        .replace('--gossip 7946', `--gossip ${ports[name]}`)
        .replace(/dns\+(\w+):7946/g, (_, other) => `dns+localhost:${ports[other]}`)
      expect(options).not.toMatch(/7946|8080/)
      return start(name, ...options.split(' ').slice(2))
    }),
  )
  await started[0].ask('/flags/open', 'PUT')
  for (const each of started) await expect.poll(each.flags, { timeout: 30_000 }).toEqual({ open: true })
})
