// Goal: under the profiles serf and alertmanager, a node sends only what their members understand.
// Method: nodes on a memory network. The interop tests have real agents and Alertmanagers.
import { orSet } from '@hearsay/kv'
import { changeKeys } from '@hearsay/serf/src/serf-member.ts'
import { memoryNetwork } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { expect, it } from 'vitest'
import { soon, start, statuses } from './nodes.ts'

const hello = new TextEncoder().encode('hello')

it("members with the serf profile see each other's events, tags and leaves", async () => {
  const network = memoryNetwork()
  const web = await start({ profile: 'serf', name: 'web', tags: { role: 'web' }, transport: network })
  const db = await start({ profile: 'serf', name: 'db', transport: network, join: [web.address] })
  const heard: string[] = []
  const hear = ({ name }: { name: string }): void => void heard.push(name)
  web.serf?.on('event', () => {
    throw new Error('a listener of the application')
  })
  web.serf?.on('event', hear)
  db.serf?.event('deploy')
  await soon(() => expect(heard).toEqual(['deploy']))
  web.serf?.off('event', hear)
  await db.serf?.updateTags({ role: 'db' })
  const tags = () => Object.fromEntries(web.members().map((member) => [member.name, web.serf?.tagsOf(member)]))
  await soon(() => expect(tags()).toEqual({ web: { role: 'web' }, db: { role: 'db' } }))
  await expect(async () => db.serf?.updateTags({ role: 'x'.repeat(600) })).rejects.toMatchObject({
    code: 'TAGS_INVALID',
  })
  await db.leave()
  await soon(() => expect(statuses(web)).toEqual({ web: 'alive', db: 'left' }))
  expect(heard).toEqual(['deploy'])
})

it('`serf keys` changes the keyring only if encryption is enforced', () => {
  const key = new Uint8Array(16)
  const install = { action: 'install', key: new Uint8Array(32) } as const
  expect(changeKeys(new Keyring(), true, install, undefined)).toEqual({ problem: 'encryption is not enabled' })
  const keyring = new Keyring([key])
  expect(changeKeys(keyring, false, install, undefined).problem).toContain('cannot be changed remotely')
  expect(changeKeys(keyring, true, { action: 'remove', key }, undefined).problem).toContain('primary')
  expect(changeKeys(keyring, true, { action: 'install', key: key.subarray(1) }, undefined).problem).toContain('bytes')
  expect(keyring.keys()).toEqual([key])
  expect(changeKeys(keyring, true, install, undefined)).toEqual({})
  expect(changeKeys(keyring, true, { action: 'list', key }, undefined).keys).toEqual([key, install.key])
})

it.each(['serf', 'alertmanager'] as const)(
  'under the profile %s neither the store nor messages are sent',
  async (profile) => {
    const network = memoryNetwork()
    const one = await start({ profile, name: 'one', transport: network })
    const two = await start({ profile, name: 'two', transport: network, join: [one.address] })
    const messages: Uint8Array[] = []
    two.on('message', ({ payload }) => messages.push(payload))
    await one.kv.update('k', orSet, (set) => set.add('x'))
    expect(() => one.broadcast(hello, { reliable: false })).toThrow(
      expect.objectContaining({ code: 'PAYLOAD_FOREIGN' }),
    )
    await expect(one.send('two', hello)).rejects.toMatchObject({ code: 'PAYLOAD_FOREIGN' })
    await one.leave()
    await soon(() => expect(statuses(two)).toMatchObject({ one: 'left' }))
    expect(two.kv.keys()).toEqual([])
    // Only Serf's own protocol messages are received.
    expect(messages.every((payload) => profile === 'serf' && payload[0]! <= 1)).toBe(true)
  },
)
