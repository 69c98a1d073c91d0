// Goal: released members understand the refusals of a leaving one. Method: their real code, on a network in memory.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, memoryNetwork } from '../../apps/node/src/index.ts'
import { importReleased } from './sources.ts'

const patience = { timeout: 60_000 }

it.each([
  ['46ded5b', 'NO_HANDLER'],
  ['addca39', 'NO_HANDLER'],
  ['ac46a89', 'UNKNOWN_MEMBER'],
] as const)(
  'a leaving member refuses the requests of %s with the code that its ring retries',
  async (release, refusal) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const old = await createOld({ name: 'old', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => old.close())
    const transport = network.transport('10.0.0.2:7946')
    const node = await createNode({ name: 'new', join: [old.address], transport, flushTimeoutMs: 0 })
    onTestFinished(() => node.close())
    await node.announce()
    let finish: ((answer: string) => void) | undefined
    node.handle('slow', () => new Promise((resolve) => (finish = resolve)))
    node.handle('fast', () => 'handled')
    const answer = old.request('new', 'slow', undefined, { timeoutMs: 200_000 })
    await expect.poll(() => finish, patience).toBeDefined()
    const leaving = node.leave()
    await expect.poll(() => old.request('new', 'fast').catch(({ code }) => code), patience).toBe(refusal)
    finish!('done')
    expect(await answer).toBe('done')
    await leaving
  },
  200_000,
)
