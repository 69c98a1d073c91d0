// Tests that a Mimir, Loki or Tempo file without a profile produces a hint, and does not change the default profile.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseConfig } from '@hearsay/config'
import { afterAll, describe, expect, it } from 'vitest'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const configurations = join(import.meta.dirname, 'configurations')
const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-profile-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const file = (content: string) => {
  const path = join(scratch, 'x.yaml')
  writeFileSync(path, content)
  return path
}
const read = (path: string, flags: readonly string[] = [], environment = {}) => {
  const request = parseConfig([`-config.file=${path}`, '-config.expand-env', ...flags], environment)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  const { profile, lacksProfile } = request.config
  return { profile, lacksProfile }
}

describe('without a profile', () => {
  it.each(readdirSync(configurations))('%s uses the default profile and produces a hint to set -profile', (name) => {
    expect(read(join(configurations, name))).toEqual({ profile: 'lan', lacksProfile: true })
  })

  const theirs = 'ingester: {}\nmemberlist: {join_members: [a]}\n'
  it.each([
    ['a hearsayd file', 'memberlist: {join_members: [a]}\nring: {key: r}\n', [], {}, 'lan'],
    ['a server file with a profile flag', theirs, ['-profile=lan'], {}, 'lan'],
    ['a server file with a profile variable', theirs, [], { HEARSAY_PROFILE: 'mimir' }, 'mimir'],
    ['a server file that sets a profile', `profile: wan\n${theirs}`, [], {}, 'wan'],
  ])('no profile hint is given for %s', (_, content, flags, environment, profile) => {
    expect(read(file(content), flags, environment)).toEqual({ profile, lacksProfile: false })
  })

  it('errors that the mimir profile would fix include the hint', async () => {
    const io = new FakeIo()
    const content = 'ingester: {}\nmemberlist: {tls_enabled: true}\n'
    expect(await main([`-config.file=${file(content)}`], io)).toBe(2)
    expect(io.err).toMatch(
      /^-profile: .* add -profile=mimir to join that cluster\n[\s\S]*memberlist\.tls_enabled: requires the tcp transport/,
    )
  })

  it('-config.check and the log both include the profile hint', async () => {
    const io = new FakeIo()
    expect(await main([`-config.file=${file(theirs)}`, '-config.check'], io)).toBe(2)
    expect(io.err).toMatch(/^-profile: .* add -profile=mimir to join that cluster\n.*beyond loopback/)
    io.err = ''
    expect(await main([`-config.file=${file('ingester: {}\n')}`, '-config.check'], io)).toBe(0)
    expect(io.err).toMatch(/^this is a Mimir, .* add -profile=mimir to join that cluster\n/)
    const running = new FakeIo()
    const content = file('ingester: {}\n')
    const free = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
    const done = main([`-config.file=${content}`, ...free], running)
    await Promise.race([done, running.until(({ out }) => out !== '')])
    running.signals.emit('SIGTERM')
    expect(await done).toBe(0)
    expect(running.logLines[0]).toMatch(/add -profile=mimir to join that cluster" .*code=HEARSAY_PROFILE_MISSING$/)
  })
})
