// Goal: rotating the key of a running cluster causes no disruption. Method: two Go processes and two nodes continuously
// exchange numbered messages while the key is added, activated and removed on one member at a time.

import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { describe, expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { ourNode } from '../src/our-node.ts'
import { Scene } from '../src/scene.ts'
import { partiesOf, Traffic } from '../src/traffic.ts'

const oldKey = Uint8Array.from({ length: 16 }, (_, index) => 3 * index + 1)
const newKey = Uint8Array.from({ length: 32 }, (_, index) => 5 * index + 2)
const label = 'prod'

const phases = [
  ['add', newKey],
  ['use', newKey],
  ['remove', oldKey],
] as const

describe('replacing the encryption key of a running cluster', () => {
  it('loses no message, and no member is suspected', async () => {
    await using scene = await Scene.form({
      go: { secretKeys: [oldKey], label },
      ours: { encryptionKeys: [oldKey], label },
    })
    await using traffic = new Traffic(partiesOf(scene))
    for (const [change, key] of phases) {
      const before = traffic.rounds
      for (const member of [scene.go[0], scene.ours[0], scene.go[1], scene.ours[1]]) {
        if (member instanceof MemberlistPeer) await member.keyring(change, key)
        else member.keyring[change](key)
        await sleep(100)
      }
      // Lets in-flight messages with the old key arrive before that key is removed.
      await waitFor('messages go on', () => traffic.rounds >= before + 3)
    }
    await traffic.stop()
    await traffic.arrived()
    expect(traffic.failures).toEqual([])
    expect(scene.faults()).toEqual(Scene.flawless)
    expect(scene.departed()).toEqual([])
    await scene.settled(['go-1', 'go-2', 'ts-1', 'ts-2'])
    for (const node of scene.ours) expect(node.keyring.keys()).toEqual([newKey])

    await using late = await MemberlistPeer.start({ name: 'go-3', secretKeys: [oldKey], label })
    await expect(late.join(scene.ours[0].address)).rejects.toThrow()
    await using welcome = await ourNode('ts-3', { encryptionKeys: [newKey], label, join: [scene.go[0].address] })
    expect(welcome.joined).toBe(true)
  })
})
