// Goal: no failing system call ends the process, and a node recovers when the calls succeed again.
// Method: real processes with a limit on file descriptors, or under a seccomp filter in a network namespace.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeOptions } from '@hearsay/node'
import { requireTools } from '@hearsay/test-kit/namespaces/tools.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { commands } from '../src/restricted-member.ts'
import { inNamespace, withoutNetlink } from '../src/sandbox.ts'

type Commands = typeof commands

const isLinux = process.platform === 'linux'
const ADDRESS = 'address add 10.9.0.1/24 dev eth0'
const ROUTE = 'route add default dev eth0'
const IPV6 = ['address add fd00::1/64 dev eth0 nodad', `-6 ${ROUTE}`]

let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
  await build({
    entryPoints: [join(import.meta.dirname, '../src/restricted-member.ts')],
    outfile: join(folder, 'member.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
  })
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function launch(...prefix: readonly string[]) {
  const [file, ...args] = [...prefix, process.execPath, join(folder, 'member.mjs')]
  const child = spawn(file!, args, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
  let output = ''
  child.stderr!.on('data', (text) => (output += text))
  const ended = once(child, 'close').then(() => [{ error: `the process ended: ${output}` }])
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await ended
  })
  return {
    kill: () => child.kill('SIGKILL'),
    limitDescriptors: (count: number) => execFileSync('prlimit', [`--pid=${child.pid}`, `--nofile=${count}:`]),
    async call<Name extends keyof Commands>(name: Name, ...[argument]: Parameters<Commands[Name]>) {
      child.send({ name, argument }, () => {})
      const [{ result, error }] = await Promise.race([once(child, 'message'), ended])
      if (error) throw new Error(error)
      return result as Awaited<ReturnType<Commands[Name]>>
    },
  }
}

describe.runIf(isLinux)('a node without free file descriptors', () => {
  const tuning = { probe: { intervalMs: 200, timeoutMs: 100 }, rejoin: { intervalMs: 200 } }

  it.each(['tls', ...nightlyOnly('udp', 'tcp')])(
    'survives over %s, and then saves and replicates its writes',
    async (kind) => {
      const dataDir = join(folder, kind)
      const ca = await authority('cluster')
      const caPath = join(folder, 'ca.pem')
      writeFileSync(caPath, ca.cert)
      const options: NodeOptions = {
        bindAddress: '127.0.0.1',
        bindPort: 0,
        tuning,
        transport: kind === 'udp' ? 'udp' : 'tcp',
        ...(kind === 'tls' && { tls: { ...(await ca.issue({ name: 'member' })), caPath } }),
      }
      const [starved, peer, crashing] = [launch(), launch(), launch()]
      const seed = await crashing.call('start', options)
      await peer.call('start', { ...options, name: 'peer', join: [seed] })
      await starved.call('start', { ...options, join: [seed], dataDir, snapshotIntervalMs: 50 })

      starved.limitDescriptors(0)
      writeFileSync(caPath, `${ca.cert}\n`)
      await starved.call('set', 'from-starved')
      await peer.call('set', 'from-peer')
      crashing.kill()
      await waitFor('the crash to be detected', async () => (await starved.call('alive')) < 3)
      await waitFor('a failed save', async () => (await starved.call('warnings')).includes('HEARSAY_STORE_UNSAVED'))
      expect(await starved.call('problems')).not.toContain('HEARSAY_ADDRESS_GONE')
      starved.limitDescriptors(256)

      for (const member of [starved, peer]) {
        await waitFor('both writes', async () => (await member.call('keys')).length === 2)
        await waitFor('two live members', async () => (await member.call('alive')) === 2)
      }
      expect(await starved.call('request', 'peer')).toBe('hello')
      await waitFor('a save', () =>
        readdirSync(dataDir).some(
          (name) => name.endsWith('.snapshot') && readFileSync(join(dataDir, name)).includes('from-starved'),
        ),
      )
      if (kind === 'tls')
        await waitFor(
          'the changed CA file',
          async () => (await starved.call('metrics')).transport.detail?.tls_reloads_total === 1,
        )
    },
  )
})

describe.runIf(isLinux && process.getuid?.() === 0)('in a network namespace', () => {
  beforeAll(requireTools)

  it('a node with an absent seed survives 300 HTTP clients under a limit of 256 file descriptors', async () => {
    const member = launch(...inNamespace(ADDRESS), 'prlimit', '--nofile=256')
    await member.call('start', { join: ['10.9.0.1', '10.8.0.2'], tuning: { rejoin: { intervalMs: 100 } } })
    await member.call('echoFromPeer')
    const socketPath = join(folder, 'http')
    await member.call('serveHttp', socketPath)
    const clients = Array.from({ length: 300 }, () => get({ socketPath }).on('error', () => {}))
    await Promise.race(clients.map((client) => once(client, 'error')))
    // Several checks of the seeds. The timer is in the member's process, so they precede the response.
    await member.call('sleep', 300)
    for (const client of clients) client.destroy()
    await waitFor('the clients to close', async () => (await member.call('httpClients')) === 0)
    expect(await member.call('echoFromPeer')).toBe('hello')
  })

  it('observe() rejects if there is no route to the seed', async () => {
    await expect(launch(...inNamespace()).call('observe', '10.9.0.2:7946')).rejects.toThrow(/^[A-Z_]+: .*10\.9\.0\.2/)
  })

  it.each<[string, string[], NodeOptions, string]>([
    ['the given address', [ADDRESS], { bindAddress: '10.9.0.1', advertiseAddress: '10.9.0.1' }, '10.9.0.1'],
    ['a given IPv6 address', IPV6, { advertiseAddress: 'fd00::1' }, '[fd00::1]'],
    ['the address of the default route', [ADDRESS, ROUTE], {}, '10.9.0.1'],
    ['loopback if there is no route', [], {}, '127.0.0.1'],
  ])('a node without netlink is reachable at %s', async (_, network, options, ip) => {
    const member = launch(...inNamespace(...network), ...withoutNetlink)
    expect(await member.call('start', options)).toBe(`${ip}:7946`)
    expect(await member.call('echoFromPeer')).toBe('hello')
    expect(await member.call('warnings')).toEqual([])
  })

  it('a node without netlink names the remedy if it cannot choose an address', async () => {
    const member = launch(...inNamespace(...IPV6), ...withoutNetlink)
    await expect(member.call('start', { advertiseAddress: 'eth0' })).rejects.toThrow(
      /^CONFIG_INVALID: .*allow AF_NETLINK/s,
    )
    await expect(member.call('start', {})).rejects.toThrow(/^NO_ADVERTISABLE_ADDRESS: .*set bindAddress to ::/)
    expect(await member.call('start', { bindAddress: '::' })).toBe('[fd00::1]:7946')
  })
})
