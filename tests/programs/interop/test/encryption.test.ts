// Goal: memberlist and hearsay members form one cluster with encryption, labels and compression. Method: two Go
// processes and two nodes exercise every membership feature, and neither side may report a problem.

import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { udpTcpTransport } from '@hearsay/transport'
import { isFull } from '@hearsay/vitest-config/runs'
import { describe, expect, it, vi } from 'vitest'
import type { MemberlistVersion } from '../src/memberlist-peer.ts'
import { Scene, type SceneOptions } from '../src/scene.ts'
import { TappedTransport } from '../src/tapped-transport.ts'

const key = (sizeBytes: number, first = 0): Uint8Array =>
  Uint8Array.from({ length: sizeBytes }, (_, index) => first + index)

async function play(options: SceneOptions): Promise<void> {
  await using scene = await Scene.form(options)
  await Promise.all([scene.metadata(), scene.messages()])
  await scene.probes()
  await scene.departures()
  expect(scene.faults()).toEqual(Scene.flawless)
}

interface Cell {
  readonly title: string
  readonly keySizeBytes: number
  readonly label: string
  readonly compression: boolean
  readonly protocol: number
}

/** Every combination of settings, cycling through the key sizes. */
const cells: Cell[] = [false, true].flatMap((encryption) =>
  ['', 'prod'].flatMap((label) =>
    [false, true].flatMap((compression) =>
      [2, 5].map((protocol, index) => {
        const keySizeBytes = encryption ? [16, 24, 32][(index + (label ? 1 : 0) + (compression ? 1 : 0)) % 3]! : 0
        const title = [
          keySizeBytes ? `a key of ${keySizeBytes} bytes` : 'no key',
          label ? `label ${label}` : 'no label',
          compression ? 'compressed' : 'plain',
          `protocol ${protocol}`,
        ].join(', ')
        return { title, keySizeBytes, label, compression, protocol }
      }),
    ),
  ),
)

/** The gate's sample, in which any two settings occur in all four combinations. */
const sample = [0, 7, 11, 13, 14].map((index) => cells[index]!)

const optionsOf = ({ keySizeBytes, label, compression, protocol }: Omit<Cell, 'title'>): SceneOptions => {
  const keys = keySizeBytes ? [key(keySizeBytes)] : []
  return {
    go: { secretKeys: keys, label, compression, protocolVersion: protocol },
    ours: { encryptionKeys: keys, label, compression: compression ? 'lzw' : 'none', protocolVersion: protocol },
  }
}

// These tests spend most of their time waiting for probes.
vi.setConfig({ maxConcurrency: 4 })
describe.concurrent('an encrypted cluster with memberlist v0.7.0', () => {
  it.for((isFull ? cells : sample).map((cell) => [cell.title, cell] as const))('%s', ([, cell]) =>
    play(optionsOf(cell)),
  )
})

describe.concurrent('an encrypted cluster with older versions of memberlist', () => {
  const versions: MemberlistVersion[] = ['v0.5.0', 'v0.5.4', 'v0.6.0', 'grafana']

  it.for(versions)('has members of v0.7.0, %s and ours', (version) =>
    play({ ...optionsOf({ keySizeBytes: 32, label: 'prod', compression: true, protocol: 2 }), go2: { version } }),
  )
})

describe('protocol version 1, which encrypts with padding', () => {
  // With protocol 1, a member assumes that all members use its own port, so each gets a different loopback address.
  const hosts = ['127.0.0.11', '127.0.0.12', '127.0.0.13', '127.0.0.14'] as const

  it.for([1, 2])('is read when Go uses version 1 and we use %i', async (protocolVersion) => {
    const bindPort = await freePort(hosts)
    const keys = [key(16)]
    const tap = new TappedTransport(udpTcpTransport({ bindAddress: hosts[2], bindPort }))
    await play({
      go: { secretKeys: keys, protocolVersion: 1, bindPort },
      go1: { bindAddress: hosts[0] },
      go2: { bindAddress: hosts[1] },
      ours: { encryptionKeys: keys, protocolVersion, bindPort },
      ours1: { transport: tap },
      ours2: { bindAddress: hosts[3] },
    })
    const versionsOf = (packets: readonly Uint8Array[]): unknown => [...new Set(packets.map(([version]) => version))]
    expect(versionsOf(tap.sent)).toEqual([protocolVersion === 1 ? 0 : 1])
    if (protocolVersion === 1) expect(versionsOf(tap.received)).toEqual([0])
    else expect(versionsOf(tap.received)).toContain(0)
  })
})
