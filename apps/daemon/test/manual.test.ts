// Tests that the commands in the manual work as written. `hearsay` commands run against a local daemon. `hearsayd`
// commands only have their flags and files validated, since they would otherwise use this machine's ports and network.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import type { ReadyLine } from '../src/daemon.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const root = join(import.meta.dirname, '..', '..', '..')
const page = (file: string) => readFileSync(join(root, file), 'utf8')
const blocksOf = (file: string, language: string) =>
  Array.from(page(file).matchAll(new RegExp(`^\`\`\`${language}\n([\\s\\S]*?)^\`\`\`$`, 'gm')), ([, text]) => text!)

const folder = mkdtempSync(join(tmpdir(), 'hearsay-manual-'))
const file = (name: string, text: string) => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}
const keys = file('gossip.keys', `${Buffer.alloc(32, 1).toString('base64')}\n`)
const [example = ''] = blocksOf('docs/configuration.md', 'yaml')
const ours = file('hearsay.yaml', example.replace('/etc/hearsay/gossip.keys', keys))

const daemon = new FakeIo()
let ended: Promise<number>
let ready: ReadyLine
let mimir = ''
/** Stands in for a server's /config page. */
const server = createServer((_, response) => response.end(readFileSync(mimir)))
beforeAll(async () => {
  const free = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  ended = main(['-profile=mimir', '-ring.key=collectors/ring', '-ring.replication-factor=1', ...free], daemon)
  await daemon.until(({ out }) => out !== '')
  ready = JSON.parse(daemon.out)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  mimir = file('mimir.yaml', `target: all\nmemberlist:\n  join_members: [${ready.memberlist}]\n`)
})
afterAll(async () => {
  server.close()
  daemon.signals.emit('SIGTERM')
  expect(await ended).toBe(0)
  rmSync(folder, { recursive: true, force: true })
})

/** Splits a documented command into arguments, substituting test files and loopback addresses. */
const argumentsOf = (line: string): string[] =>
  line
    .replace(/\s+#.*|\s+&$/g, '')
    .replaceAll('/etc/mimir/mimir.yaml', mimir)
    .replaceAll('//10.0.0.7:8080/', `//127.0.0.1:${(server.address() as AddressInfo).port}/`)
    .replaceAll(/(?<==)\S*hearsay\.yaml/g, ours)
    .replaceAll(/(?<==)\S*gossip\.keys/g, keys)
    .match(/'[^']*'|\S+/g)!
    .slice(1)
    .map((word) => word.replace(/^'(.*)'$/, '$1'))

describe.each([
  'docs/configuration.md',
  'docs/go-programs.md',
  'docs/deployment.md',
  'docs/security.md',
  'apps/daemon/README.md',
])('the commands in %s', (name) => {
  const lines = blocksOf(name, 'sh').flatMap((block) => block.replaceAll(/\\\n\s*/g, '').split('\n'))
  const daemons = lines.filter((line) => /^hearsayd |^hearsay run /.test(line))
  const commands = lines.filter((line) => /^hearsay (?!run )/.test(line))

  it.each(daemons)('have valid flags: %s', async (line) => {
    const io = new FakeIo()
    const flags = argumentsOf(line).filter((flag) => flag !== 'run')
    expect([
      await main([...flags, '-config.check'], io),
      io.err.replace(/^these settings have no effect.*\n/, ''),
    ]).toEqual([0, ''])
  })

  if (commands.length > 0)
    it.each(commands)('succeed: %s', async (line) => {
      const io = new FakeIo()
      const argv = argumentsOf(line).map((text) => (text === '10.0.0.7:7946' ? ready.memberlist : text))
      // Addresses in the manual belong to external networks and must not be contacted.
      expect(argv.join(' ').match(/\b(?!127\.)\d+\.\d+\.\d+\.\d+:\d+/g)).toBeNull()
      expect([await command([...argv, '--http', ready.http], io), io.err]).toEqual([0, ''])
      expect(io.out).not.toBe('')
    })
})

it('the documented TLS configuration is valid except for the missing certificates', async () => {
  const [tls = ''] = blocksOf('docs/security.md', 'yaml')
  const io = new FakeIo()
  expect(await main([`-config.file=${file('tls.yaml', tls)}`, '-config.check'], io)).toBe(2)
  expect(io.logLines.map((line) => line.replace(/.*: there is no file /, ''))).toEqual([
    '/etc/hearsay/member.crt',
    '/etc/hearsay/member.key',
    '/etc/hearsay/ca.crt',
  ])
})
