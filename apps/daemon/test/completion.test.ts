// Tests shell completion against a server with canned names. tests/programs/terminal/completion.mjs tests it in real
// shells.
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import { FakeIo } from './fake-io.ts'

let server: Server
let http: string
beforeAll(async () => {
  server = createServer(({ url }, response) => {
    const names = [{ key: 'workers' }, { key: 'a\u001b[2J' }, { key: 'collectors/ring' }, { key: 'two words' }]
    response.end(JSON.stringify(url?.startsWith('/api/v1/kv') ? { keys: names } : { rings: names.slice(0, 1) }))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(() => new Promise((resolve) => server.close(resolve)))

const offered = async (line: string, shell = 'fish') => {
  const io = Object.assign(new FakeIo(), { environment: { HEARSAY_HTTP: http } })
  expect([await command(['complete', shell, line], io), io.err]).toEqual([0, ''])
  return io.out
    .split('\n')
    .slice(0, -1)
    .map((each) => each.split('\t')[0])
}

describe('completion', () => {
  it.each([
    ['hearsay ke', ['keys', 'keygen']],
    ['hearsay kv ', ['list', 'get', 'put', 'delete', 'watch', 'backup', 'restore', 'help']],
    ['/usr/bin/hearsay --json kv l', ['list']],
    ['hearsay keys ', ['list', 'add', 'use', 'remove']],
    ['hearsay keys add ', []],
    ['hearsay completion ', ['bash', 'zsh', 'fish']],
    ['hearsay lookup workers job --op re', ['read', 'reporting']],
    ['hearsay decode --fi', ['--file']],
    ['hearsay decode --file ', []],
    ['hearsay run -memberlist.cluster-label-', ['-memberlist.cluster-label-verification-disabled']],
    ['hearsayd --memberlist.joi', ['--memberlist.join=']],
    ['hearsayd -log.level=', ['-log.level=debug', '-log.level=info', '-log.level=warn', '-log.level=error']],
    ['hearsayd -log.level w', ['warn']],
    ['hearsayd -config.file=', []],
  ])('of %j offers %j', async (line, words) => {
    expect(await offered(line)).toEqual(words)
  })

  it('offers the names that the daemon has, except those with spaces or control characters', async () => {
    expect(await offered('hearsay kv get ')).toEqual(['workers', 'collectors/ring'])
    expect(await offered('hearsay ring ')).toEqual(['workers'])
    expect(await offered('hearsay kv get --http http://127.0.0.1:1 ')).toEqual([])
  })

  it('offers nothing, and prints no error, when the line names a token file that does not exist', async () => {
    expect(await offered('hearsay kv get --token-file /no/such/file ')).toEqual([])
  })

  it('returns only the text after the last = or : to bash', async () => {
    expect(await offered('hearsayd -profile=m', 'bash')).toEqual(['mimir'])
    expect(await offered('hearsayd -prof', 'bash')).toEqual(['-profile='])
  })
})
