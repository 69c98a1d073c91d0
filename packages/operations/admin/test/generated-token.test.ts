// Tests where a generated token is saved, and for which addresses it is found.
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { savedTokens, saveToken } from '../src/token/generated-token.ts'

const url = 'http://127.0.0.1:8080'
const hasModes = process.platform !== 'win32'
let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hearsay-tokens-'))
  return () => rmSync(folder, { recursive: true })
})

it.each([
  [url, url, [url]],
  [url, 'http://localhost:8080', [url]],
  ['http://0.0.0.0:8080', url, [url]],
  ['http://[::]:8080', 'http://[::1]:8080', ['http://[::1]:8080']],
  ['http://0.0.0.0:8080', 'http://[::1]:8080', []],
  ['http://0.0.0.0:8080', 'http://203.0.113.7:8080', []],
  ['http://0.0.0.0:8080', 'http://127.example:8080', []],
  [url, 'http://127.0.0.2:8080', []],
  [url, 'http://127.0.0.1:8081', []],
  [url, `${url}/other`, []],
])('the token of %s, when %s is requested, may go to %j', (bound, requested, origins) => {
  saveToken(bound, 'one', [folder])
  expect(savedTokens(requested, [folder])).toMatchObject(origins.map((origin) => ({ origin, token: 'one' })))
})

it('a restart replaces the file that a crash left', () => {
  for (const token of ['one', 'two']) saveToken(url, token, [folder])
  expect(savedTokens(url, [folder])).toMatchObject([{ token: 'two' }])
})

it.runIf(hasModes)('a directory that is missing, open to others or a link is passed over', () => {
  const [open, link, good] = [join(folder, 'open'), join(folder, 'link'), join(folder, 'good')]
  mkdirSync(open)
  chmodSync(open, 0o777)
  symlinkSync(folder, link)
  const unusable = [join(folder, 'no/home'), open, link]
  expect(saveToken(url, 'one', unusable)).toBeUndefined()
  const file = saveToken(url, 'one', [...unusable, good])!
  expect([dirname(file), statSync(good).mode & 0o777, statSync(file).mode & 0o777]).toEqual([good, 0o700, 0o600])
})

it.runIf(hasModes).each(['file', 'directory'])('a token is not read if others can write its %s', (kind) => {
  const file = saveToken(url, 'one', [folder])!
  chmodSync(kind === 'file' ? file : folder, 0o777)
  expect(savedTokens(url, [folder])).toEqual([])
})
