// Goal: the label of a running cluster can be changed by a rolling restart without losing members, with and without
// encryption. Method: three nodes follow the manual's three rounds. After each restart, membership is complete and
// requests and changes arrive.
import { register } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import type { HearsayNode } from '../src/node.ts'
import type { NodeOptions } from '../src/options.ts'
import { soon, start, statuses } from './nodes.ts'

const names = ['a', 'b', 'c']
const everybody = Object.fromEntries(names.map((name) => [name, 'alive']))

it.each([
  ['in plaintext', {}],
  ['with encryption', { encryptionKeys: [new Uint8Array(32).fill(3)] }],
])(
  'the cluster label can be changed %s in three rounds: accept any, send the new one, reject others',
  async (_, encryption) => {
    const network = memoryNetwork()
    const nodes = new Map<string, HearsayNode>()
    let changes = 0
    const restart = async (name: string, options: NodeOptions) => {
      await nodes.get(name)?.leave()
      nodes.delete(name)
      const join = [...nodes.values()].slice(0, 1).map(({ address }) => address)
      const node = await start({ ...encryption, ...options, name, transport: network, join })
      node.handle('greet', (who) => `${name} greets ${who}`)
      nodes.set(name, node)
    }
    const isWhole = async (restarted: string) => {
      for (const node of nodes.values()) await soon(() => expect(statuses(node)).toEqual(everybody))
      const one = nodes.get(restarted)!
      const value = ++changes
      await one.kv.cas('version', register, (current) => (current ?? register.empty()).set(value))
      for (const [name, other] of nodes) {
        await soon(() => expect(other.kv.get('version', register)?.value).toBe(value))
        if (other === one) continue
        expect(await one.request(name, 'greet', restarted)).toBe(`${name} greets ${restarted}`)
        expect(await other.request(restarted, 'greet', name)).toBe(`${restarted} greets ${name}`)
      }
    }
    for (const name of names) await restart(name, { label: 'old' })
    await isWhole('a')
    const rounds: NodeOptions[] = [
      { label: 'old', labelMode: 'ignore' },
      { label: 'new', labelMode: 'ignore' },
      { label: 'new' },
    ]
    for (const options of rounds)
      for (const name of names) {
        await restart(name, options)
        await isWhole(name)
      }
    for (const node of nodes.values()) expect(node.metrics().membership.drops).toEqual({})
  },
)
