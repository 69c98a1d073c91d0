// Seed files are parsed in the formats that people and programs write, and errors name their cause.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { fileProvider, MAX_SEED_FILE_BYTES } from '../src/file-provider.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-seeds-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

async function read(content: string | Uint8Array): Promise<readonly string[]> {
  const path = join(scratch, 'seeds')
  writeFileSync(path, content)
  return fileProvider(path).seeds({ signal: new AbortController().signal })
}

const seeds = ['[fd00::1]:7946', '10.0.0.5:7946', 'dns+members.internal:7946', '[::1]']
const lines = `# members\n${seeds.join('\n')}\n`
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

it.each([
  ['lines', lines],
  ['lines that end in CR', lines.replaceAll('\n', '\r')],
  ['UTF-8 with a byte order mark', `\ufeff${lines}`],
  ['UTF-16 as PowerShell writes it', utf16(`\ufeff${lines.replaceAll('\n', '\r\n')}`)],
  ['big-endian UTF-16', utf16(`\ufeff${lines}`).swap16()],
  ['a JSON list', JSON.stringify(seeds)],
  ['an indented JSON list', JSON.stringify(seeds, null, 2)],
  ['a pasted JSON list with a comment', `\`\`\`json\n// exported today\n${JSON.stringify(seeds)}\n\`\`\`\n`],
  ['a YAML list', `---\n${seeds.map((seed) => `- '${seed}'\n`).join('')}`],
  ['a list without quotes', `[${seeds.join(', ')}]`],
  ['a row of a spreadsheet', `"${seeds.join('";"')}";;\r\n`],
])('fileProvider reads seeds from %s', async (_, content) => {
  expect(await read(content)).toEqual(seeds)
})

it('fileProvider reads a JSON list with one seed or none', async () => {
  expect(await read('["10.0.0.5:7946"]')).toEqual(['10.0.0.5:7946'])
  expect(await read('[]\n')).toEqual([])
})

it.each([
  ['a JSON object', '{"seeds": ["10.0.0.5"]}', /contains JSON objects; use a list of strings/],
  ['a list of objects', '[\n {"Address": "10.0.0.5"}]', /contains JSON objects/],
  ['UTF-16 without a byte order mark', utf16(lines), /save it as UTF-8/],
  ['UTF-32', Uint8Array.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), /save it as UTF-8/],
  ['a huge file', Buffer.alloc(MAX_SEED_FILE_BYTES + 1, 'a'), /is larger than/],
])('fileProvider rejects with a descriptive error for %s', async (_, content, cause) => {
  await expect(read(content)).rejects.toThrow(cause)
})
