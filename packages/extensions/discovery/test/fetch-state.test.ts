import { Memberlist } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { expect, it, onTestFinished } from 'vitest'
import { fetchStateAt } from '../src/fetch-state.ts'

it('fetches a state that is expanded in several steps', async () => {
  const state = Buffer.from(Array.from({ length: 50_000 }, (_, id) => `{"id":${id},"name":"user ${id}"}`).join())
  const network = memoryNetwork()
  const seed = new Memberlist({ name: 'seed', transport: network, logger: false })
  seed.use({ localState: () => state })
  onTestFinished(() => seed.close())
  await seed.start()
  const options = { encryption: { keyring: new Keyring() }, transport: network }
  const answer = await fetchStateAt(seed.address, options, new AbortController().signal)
  expect(answer.ok && state.equals(answer.state.userState)).toBe(true)
})
