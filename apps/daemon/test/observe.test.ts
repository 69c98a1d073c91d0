// Tests the output, options and exit status of `hearsay observe` with a hearsay seed. The interop tests cover Go
// members.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode, type HearsayNode, lastWriterMap, partitionRingDesc } from '@hearsay/node'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { command } from '../src/command.ts'
import { FakeIo } from './fake-io.ts'

const secret = Buffer.alloc(16, 3)
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-observe-'))
let node: HearsayNode

beforeAll(async () => {
  const labels = { label: 'prod', encryptionKeys: [secret] }
  node = await createNode({ name: 'one', bindAddress: '127.0.0.1', bindPort: 0, ...labels })
  await node.kv.update('flags', lastWriterMap<boolean>(), (flags) => flags.set('beta', true))
  await node.ring('workers').join({ tokens: 2 })
  const partitions = partitionRingDesc.fromJson({
    partitions: { 0: { tokens: [1, 2, 3], state: 'PartitionActive', stateTimestamp: 1 } },
    owners: { 'ingester-0': { ownedPartition: 0, state: 'OwnerActive', updatedTimestamp: 1 } },
  })
  await node.kv.mergeIn('partitions', partitionRingDesc, partitions)
})
afterAll(async () => {
  await node.close()
  rmSync(scratch, { recursive: true })
})

async function observe(...argv: string[]) {
  const io = new FakeIo()
  const status = await command(['observe', ...argv], io)
  return { status, out: io.out, err: io.err }
}
const known = ['--label', 'prod', '--key', secret.toString('base64')]

it('observe prints members, keys and the instances of each ring', async () => {
  const { status, out } = await observe(node.address, ...known)
  expect(status).toBe(0)
  expect(out).toContain(`${node.address} knows 1 member\n`)
  expect(out).toMatch(/^one +127\.0\.0\.1:\d+ +alive /m)
  expect(out).toMatch(/^flags +hearsay\.lastWriterMap +\d+ +no$/m)
  expect(out).toMatch(/^ring workers\nINSTANCE .*\none .* ACTIVE +yes .* 2 +100%$/m)
  expect(out).toMatch(/^partition ring partitions\nPARTITION .*\n +0 +\S*Active +ingester-0 +3 +100% +no$/m)
})

it('observe prints JSON in the API format, including values', async () => {
  const seen = JSON.parse((await observe(node.address, ...known, '--json')).out)
  expect(seen).toMatchObject({ seed: node.address, transport: 'udp', members: [{ name: 'one', state: 'alive' }] })
  const flags = seen.keys.find(({ key }: { key: string }) => key === 'flags')
  expect(JSON.stringify(flags.value)).toContain('beta')
  expect(seen.rings).toMatchObject([{ key: 'workers', instances: [{ id: 'one', state: 'ACTIVE' }] }])
  expect(seen.partitionRings).toMatchObject([{ key: 'partitions', partitions: [{ id: 0, owners: ['ingester-0'] }] }])
})

it('observe reads seeds, label and keys from the configuration of a member', async () => {
  const keyFile = join(scratch, 'keys')
  writeFileSync(keyFile, `${secret.toString('base64')}\n`)
  const file = join(scratch, 'member.yaml')
  writeFileSync(file, `memberlist:\n  join_members: ["${node.address}"]\n  cluster_label: prod\n`)
  expect(await observe('--config', file, '--key-file', keyFile)).toMatchObject({ status: 0, err: '' })
})

it('observe reads a Mimir file with TLS without an explicit profile', async () => {
  const ours = await authority('ours')
  const { cert, key } = await ours.issue({ name: 'member' })
  const [certPath, keyPath, caPath] = [join(scratch, 'cert'), join(scratch, 'key'), join(scratch, 'ca')]
  writeFileSync(certPath, cert)
  writeFileSync(keyPath, key)
  writeFileSync(caPath, ours.cert)
  const tls = { certPath, keyPath, caPath }
  const member = await createNode({ profile: 'mimir', name: 'm', bindAddress: '127.0.0.1', bindPort: 0, tls })
  const file = join(scratch, 'mimir.yaml')
  const lines = [
    'tls_enabled: true',
    `tls_cert_path: ${certPath}`,
    `tls_key_path: ${keyPath}`,
    `tls_ca_path: ${caPath}`,
  ]
  writeFileSync(file, ['memberlist:', `join_members: ["${member.address}"]`, ...lines].join('\n  '))
  const { status, out, err } = await observe('--config', file, '--json')
  await member.close()
  expect({ status, err }).toEqual({ status: 0, err: '' })
  expect(JSON.parse(out)).toMatchObject({ transport: 'tcp', members: [{ name: 'm' }] })
})

it.each<[string, () => string[], number, RegExp]>([
  ['a missing seed', () => [], 2, /^hearsay: specify a member to query/],
  ['another label', () => [node.address], 1, /different cluster label/],
  ['no key', () => [node.address, '--label', 'prod'], 1, /encrypts, but no key was given/],
  ['an invalid key', () => [node.address, '--key', 'abcd'], 2, /^hearsay: --key: the key /],
  ['a missing key file', () => ['--key-file', '/nowhere'], 2, /^hearsay: --key-file: /],
  ['an invalid timeout', () => [node.address, '--timeout', '10'], 2, /^hearsay: --timeout: "10" is not a duration/],
  ['a refused connection', () => ['127.0.0.1:1'], 1, /refused the connection: nothing is listening there/],
])('observe reports %s in one sentence, with an exit status', async (_, argv, status, sentence) => {
  const answer = await observe(...argv())
  expect(answer).toMatchObject({ status, out: '' })
  expect(answer.err).toMatch(sentence)
  expect(answer.err.trim().split('\n')).toHaveLength(1)
  expect(answer.err).not.toContain('abcd')
})

it('doctor counts partition rings', async () => {
  const [text, json] = [new FakeIo(), new FakeIo()]
  await command(['doctor', node.address, ...known], text)
  expect(text.out).toContain('with 1 ring and 1 partition ring.')
  await command(['doctor', node.address, ...known, '--json'], json)
  expect(JSON.parse(json.out).partitionRings).toEqual([{ key: 'partitions', store: 'memberlist', partitions: 1 }])
})
