// Goal: members with mismatched settings do not form a cluster, and the operator can see why. Method: a real process
// for each mismatch. The tests check hearsay's counters and log.

import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { describe, expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { keptLog, type LogLine, ourNode, statusOf } from '../src/our-node.ts'

const ourKey = Uint8Array.from({ length: 32 }, (_, index) => 11 * index + 3)
const theirKey = Uint8Array.from({ length: 32 }, (_, index) => 7 * index + 5)

const warnings = (lines: readonly LogLine[]): LogLine[] => lines.filter(({ level }) => level === 'warn')

/** Asserts that the log contains no encryption key, in any encoding. */
function expectNoKeys(lines: readonly LogLine[]): void {
  const text = JSON.stringify(lines)
  for (const key of [ourKey, theirKey])
    for (const encoding of ['hex', 'base64', 'latin1'] as const)
      expect(text).not.toContain(Buffer.from(key).subarray(0, 9).toString(encoding))
  expect(text).not.toContain([...ourKey.subarray(0, 4)].join(','))
}

const differences = [
  {
    title: 'is refused and the reason logged: it has another key',
    go: { secretKeys: [theirKey] },
    ours: { encryptionKeys: [ourKey] },
    reason: 'decrypt-failed',
    says: [/key/],
  },
  {
    title: 'is refused and the reason logged: it has no key and we have one',
    go: {},
    ours: { encryptionKeys: [ourKey] },
    reason: 'not-encrypted',
    says: [/encrypt/],
  },
  {
    title: 'is refused and the reason logged: it has a key and we have none',
    go: { secretKeys: [theirKey] },
    ours: {},
    reason: 'encrypted',
    says: [/encrypt/, /key/],
  },
  {
    title: 'is refused and the reason logged: it has another label',
    go: { label: 'theirs' },
    ours: { label: 'ours' },
    reason: 'label-mismatch',
    says: [/label/, /theirs/, /ours/],
  },
  {
    title: 'is refused and the reason logged: it encrypts and has another label',
    go: { label: 'theirs', secretKeys: [ourKey] },
    ours: { label: 'ours', encryptionKeys: [ourKey] },
    reason: 'label-mismatch',
    says: [/label/, /theirs/, /ours/],
  },
] as const

describe('a peer with mismatched settings', () => {
  it.for(differences.map((each) => [each.title, each] as const))('%s', async ([, { go, ours, reason, says }]) => {
    const { logger, lines } = keptLog()
    await using peer = await MemberlistPeer.start({ name: 'go-1', tcpTimeoutMs: 2000, ...go })
    await using node = await ourNode('ts-1', { kvTraffic: false, logger, ...ours })
    for (let attempt = 0; attempt < 3; attempt++) await expect(peer.join(node.address)).rejects.toThrow()
    const { joinedCount } = await node.join([peer.address])
    expect(joinedCount).toBe(0)
    const { drops, dropsByPeer } = node.metrics().membership
    expect(drops[reason]).toBeGreaterThanOrEqual(3)
    expect(dropsByPeer['127.0.0.1']?.[reason]).toBe(drops[reason])
    const told = warnings(lines).filter(({ fields }) => String(fields.peer).startsWith('127.0.0.1:'))
    expect(told.map(({ message }) => message)).toHaveLength(1)
    for (const word of says) expect(`${told[0]?.message} ${told[0]?.fields.detail}`).toMatch(word)
    expectNoKeys(lines)
    expect(node.members()).toHaveLength(1)
    expect(await peer.members()).toHaveLength(1)
  })

  it.for([
    ['another key', [theirKey], { encryptionKeys: [ourKey] }],
    ['no key', [], { encryptionKeys: [ourKey] }],
    ['a key that we lack', [theirKey], {}],
    ['only our second key', [theirKey], { encryptionKeys: [ourKey, theirKey] }],
    ['a key that we do not use yet', [theirKey], { encryptionKeys: [theirKey], gossipVerifyOutgoing: false }],
    ['no key, while we accept plaintext', [], { encryptionKeys: [ourKey], gossipVerifyIncoming: false }],
  ] as const)('fails our start if it is the seed, and has %s', async ([, secretKeys, ours]) => {
    await using peer = await MemberlistPeer.start({ name: 'go-1', secretKeys })
    await expect(ourNode('ts-1', { kvTraffic: false, join: [peer.address], ...ours })).rejects.toMatchObject({
      code: 'JOIN_FAILED',
      message: expect.stringContaining('answered with another key'),
    })
  })
})

describe('a peer that changes its key alone', () => {
  it('cannot be decrypted, which is counted and logged once, until it has our key again', async () => {
    const { logger, lines } = keptLog()
    const tuning = { probe: { intervalMs: 1000, timeoutMs: 900 } }
    await using go = await MemberlistPeer.start({
      name: 'go-1',
      secretKeys: [ourKey],
      probeIntervalMs: 1000,
      probeTimeoutMs: 900,
    })
    await using node = await ourNode('ts-1', {
      kvTraffic: false,
      logger,
      tuning,
      encryptionKeys: [ourKey],
      join: [go.address],
    })
    expect(statusOf(node, 'go-1')).toBe('alive')
    await go.keyring('add', theirKey)
    await go.keyring('use', theirKey)
    // The peer can still decrypt our pings, but we cannot decrypt its acks.
    await waitFor('packets are refused', () => (node.metrics().membership.drops['decrypt-failed'] ?? 0) >= 3)
    await waitFor('it is doubted', () => statusOf(node, 'go-1') !== 'alive')
    expect(warnings(lines).filter(({ message }) => /key/.test(message))).toHaveLength(1)
    await go.keyring('use', ourKey)
    await go.join(node.address)
    await waitFor('it is a member again', () => statusOf(node, 'go-1') === 'alive', { view: () => node.members() })
    expectNoKeys(lines)
  })
})
