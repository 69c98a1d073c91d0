// Tests that encryption keys and allowed networks are validated, with errors by flag and line, and that no output
// reveals a key.
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flagProblem, nodeOptions, parseConfig, problemLines } from '@hearsay/config/src/config.ts'
import { helpText } from '@hearsay/config/src/flags/flag.ts'
import { memberlistFlags } from '@hearsay/config/src/flags/memberlist.ts'
import { readKeyFile } from '@hearsay/config/src/secrets.ts'
import { afterAll, describe, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import { createLogger } from '../src/log.ts'
import { main } from '../src/main.ts'
import { FakeIo } from './fake-io.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-keys-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const keyOf = (name: string, sizeBytes = 32) => createHash('sha256').update(name).digest().subarray(0, sizeBytes)
const base64 = (key: Uint8Array) => Buffer.from(key).toString('base64')
const [one, two, three] = [keyOf('one'), keyOf('two', 24), keyOf('three', 16)]
const file = (name: string, content: string | Uint8Array) => {
  const path = join(scratch, name)
  writeFileSync(path, content)
  return path
}

const logger = createLogger({ format: 'logfmt', level: 'error', write: () => {} })
const options = (...argv: string[]) => {
  const request = parseConfig(argv)
  if (request.kind !== 'run')
    throw new Error(request.kind === 'invalid' ? problemLines(request.problems) : request.kind)
  return nodeOptions(request.config, logger)
}
const hexKeys = (...argv: string[]) => hex(...(options(...argv).encryptionKeys as Uint8Array[]))
const hex = (...keys: readonly Uint8Array[]) => keys.map((key) => Buffer.from(key).toString('hex'))
/** Returns the errors for a command line, one per line, and asserts that they contain no key. */
const problems = (...argv: string[]) => {
  const request = parseConfig(argv)
  const said = request.kind === 'invalid' ? problemLines(request.problems) : ''
  for (const key of [one, two, three]) expect(said).not.toContain(base64(key).slice(4, 12))
  return said.split('\n').slice(0, -1)
}

describe('the options of the node', () => {
  it('default to no keys, protocol version 2, full verification and any address', () => {
    expect(options()).toMatchObject({
      encryptionKeys: [],
      gossipVerifyIncoming: true,
      gossipVerifyOutgoing: true,
      protocolVersion: 2,
      allowedCidrs: [],
    })
  })

  it('reflect every encryption flag', () => {
    const flags = [
      '-memberlist.gossip-verify-incoming=false',
      '-memberlist.gossip-verify-outgoing=false',
      '-memberlist.protocol-version=5',
      '-memberlist.allowed-cidr=10.0.0.0/8,192.168.0.0/16',
      '-memberlist.allowed-cidr=2001:db8::/32',
    ]
    expect(options(...flags)).toMatchObject({
      gossipVerifyIncoming: false,
      gossipVerifyOutgoing: false,
      protocolVersion: 5,
      allowedCidrs: ['10.0.0.0/8', '192.168.0.0/16', '2001:db8::/32'],
    })
  })

  it('have the keys of the flags, then those of the file, without duplicates', () => {
    const path = file('some', `# rotated in March\n\n${base64(two)} # the old one\r\n  ${base64(three)}\n`)
    expect(hexKeys(`-memberlist.encryption-key=${base64(one)}`)).toEqual(hex(one))
    expect(hexKeys(`-memberlist.encryption-key=${base64(two)},${base64(one)}`)).toEqual(hex(two, one))
    expect(hexKeys('-memberlist.encryption-key', base64(three), '--memberlist.encryption-key', base64(one))).toEqual(
      hex(three, one),
    )
    expect(hexKeys(`-memberlist.encryption-key-file=${path}`)).toEqual(hex(two, three))
    expect(hexKeys(`-memberlist.encryption-key-file=${path}`, `-memberlist.encryption-key=${base64(one)}`)).toEqual(
      hex(one, two, three),
    )
    expect(hexKeys(`-memberlist.encryption-key-file=${path}`, `-memberlist.encryption-key=${base64(three)}`)).toEqual(
      hex(three, two),
    )
  })

  it('are reported by flag name when the node rejects them', () => {
    const flagOf = (path: string) => flagProblem({ path, message: 'm' }).flag
    expect(['encryptionKeys[1]', 'protocolVersion', 'allowedCidrs[0]', 'gossipVerifyIncoming'].map(flagOf)).toEqual([
      '-memberlist.encryption-key',
      '-memberlist.protocol-version',
      '-memberlist.allowed-cidr',
      '-memberlist.gossip-verify-incoming',
    ])
  })
})

describe('encryption flag errors', () => {
  it('are reported all at once, without showing a key', async () => {
    const path = file('mixed', `${base64(one)}\n\n${base64(two)}x\n${base64(keyOf('three', 15))}\n`)
    const argv = [
      `-memberlist.encryption-key=${base64(one)},${base64(two).slice(1)},`,
      `-memberlist.encryption-key=${base64(keyOf('one', 20))}`,
      `-memberlist.encryption-key-file=${path}`,
      '-memberlist.gossip-verify-incoming=maybe',
      '-memberlist.gossip-verify-outgoing=maybe',
      '-memberlist.protocol-version=6',
      '-memberlist.allowed-cidr=10.0.0.0/33,10.0.0.0/8,here',
      `-memberlist.cluster-label=${'x'.repeat(256)}`,
      base64(three),
    ]
    expect(problems(...argv)).toEqual([
      expect.stringMatching(/^what looks like an encryption key: unexpected argument/),
      expect.stringMatching(/^-memberlist\.cluster-label: must be at most 255 bytes/),
      expect.stringMatching(
        /^-memberlist\.encryption-key: key 2 of 4 is not base64; key 3 of 4 is empty; key 4 of 4 has 20 bytes, not 16, 24 or 32/,
      ),
      expect.stringMatching(/^-memberlist\.gossip-verify-incoming: .*must be true or false$/),
      expect.stringMatching(/^-memberlist\.gossip-verify-outgoing: .*must be true or false$/),
      expect.stringMatching(/^-memberlist\.protocol-version: .*from 1 to 5$/),
      expect.stringMatching(/^-memberlist\.allowed-cidr: .*"10\.0\.0\.0\/33".*; .*"here"/),
      `-memberlist.encryption-key-file: ${path} line 3 is not base64`,
      `-memberlist.encryption-key-file: ${path} line 4 has 15 bytes, not 16, 24 or 32`,
    ])
    const io = new FakeIo()
    expect([await main(argv, io), io.out, io.logLines.length]).toEqual([2, '', 9])
  })

  it.each([
    ['-memberlist.encryption-key=', 'the key is empty'],
    ['-memberlist.encryption-key=/etc/hearsay/gossip.key', 'the key is not base64'],
    [`-memberlist.encryption-key=${base64(three).replace(/=/g, '')}`, 'the key is not base64'],
    ['-memberlist.encryption-key=c2hvcnQ=', 'the key has 5 bytes, not 16, 24 or 32'],
    ['-memberlist.encryption-key-file=', 'is empty; omit the flag if there is no file'],
    ['-memberlist.encryption-key-file=/nowhere/at/all', 'there is no file /nowhere/at/all'],
    [`-memberlist.encryption-key-file=${scratch}`, `${scratch} is not a regular file`],
    ...(process.platform === 'win32'
      ? []
      : [['-memberlist.encryption-key-file=/dev/zero', '/dev/zero is not a regular file']]),
    [`-memberlist.encryption-key-file=${base64(one)}`, 'the name looks like a key'],
    ['-memberlist.allowed-cidr=', 'is empty; list the trusted networks, or omit the flag'],
    ['-memberlist.allowed-cidr=10.0.0.1', '10.0.0.1/32'],
    ['-memberlist.protocol-version=0', 'from 1 to 5'],
  ])('include %s', (argument, message) => {
    const said = problems(argument)
    expect([said.length, said[0]?.startsWith(`${argument.split('=')[0]}: `), said[0]]).toEqual([
      1,
      true,
      expect.stringContaining(message),
    ])
  })

  it('include too many keys', () => {
    const lines = Array.from({ length: 64 }, (_, index) => base64(keyOf(`${index}`)))
    const path = `-memberlist.encryption-key-file=${file('many', lines.join('\n'))}`
    expect(options(path).encryptionKeys).toHaveLength(64)
    // A duplicate key does not count towards the limit.
    expect(options(path, `-memberlist.encryption-key=${lines[9]}`).encryptionKeys).toHaveLength(64)
    expect(problems(path, `-memberlist.encryption-key=${base64(one)}`)).toEqual([
      '-memberlist.encryption-key: there are 65 keys; the limit is 64',
    ])
  })
})

describe('a key file', () => {
  it.each([
    ['with nothing in it', ''],
    ['with comments only', '# none yet\n\n  # none\n'],
  ])('%s is rejected', (name, content) => {
    const path = file(name.replaceAll(' ', '-'), content)
    expect(readKeyFile(path)).toEqual({ keys: [], problems: [`${path} contains no keys`] })
  })

  it('may have a byte order mark and no trailing newline', () => {
    expect(readKeyFile(file('bom', `\ufeff${base64(one)}`)).keys).toHaveLength(1)
  })

  it('is rejected entirely if one line is invalid', () => {
    expect(readKeyFile(file('half', `${base64(one)}\n!\n`))).toEqual({
      keys: [],
      problems: [expect.stringContaining('line 2 ')],
    })
  })

  it('reports its first invalid lines and counts the rest', () => {
    const { problems } = readKeyFile(file('prose', 'it was a dark night\n'.repeat(20)))
    expect([problems.length, problems[7], problems[8]]).toEqual([
      9,
      expect.stringMatching(/ line 8 is not base64$/),
      expect.stringMatching(/ has 12 more invalid lines$/),
    ])
  })

  it('may have at most 64 KiB', () => {
    const padded = (sizeBytes: number) => `${base64(one)}\n#`.padEnd(sizeBytes, '.')
    expect(readKeyFile(file('full', padded(65_536))).keys).toHaveLength(1)
    const path = file('over', padded(65_537))
    expect(readKeyFile(path)).toEqual({ keys: [], problems: [`${path} is larger than 65536 bytes`] })
  })

  it('that cannot be read is reported with the error code of the system', () => {
    const path = join(file('plain', ''), 'keys')
    // Windows reports a path below a file as missing.
    const problem = process.platform === 'win32' ? `there is no file ${path}` : `cannot read ${path} (ENOTDIR)`
    expect(readKeyFile(path).problems).toEqual([problem])
  })
})

describe('the help', () => {
  it('shows no key, not even as a default', () => {
    const flag = { ...memberlistFlags['memberlist.encryption-key'], default: [base64(one), base64(two)] }
    const help = helpText({ 'memberlist.encryption-key': flag }, ['lan'], '')
    expect(help.replace(/\s+/g, ' ')).toContain('(default 2 masked)')
    expect(help).not.toContain(base64(one))
  })
})

describe('hearsay run', () => {
  it('accepts the same encryption flags as hearsayd', async () => {
    const io = new FakeIo()
    expect(await command(['run', '-memberlist.encryption-key=c2hvcnQ='], io)).toBe(2)
    expect(io.err).toMatch(/^-memberlist\.encryption-key: the key has 5 bytes/)
  })
})
