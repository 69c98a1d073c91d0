// Tests when the demo offers to give up data. The members are fakes, and the test advances the clock.
import { expect, it, onTestFinished, vi } from 'vitest'
import { EventLog } from '../src/event-log.ts'
import { now } from '../src/messages.ts'
import { type StoreMember, StoreOperator } from '../src/store/operator.ts'

const names = ['ada', 'bob', 'cleo']

/** Returns the blockers a minute after bob was killed, as ada reports them. No move takes place. */
async function blockersWith(cleo: Partial<StoreMember>, statusOfCleo: string): Promise<readonly string[]> {
  const client = {
    inspect: async () => ({ picture: { instances: names.map((id) => ({ id })) } }),
    forget: () => new Promise(() => {}),
  }
  const statuses = new Map(Object.entries({ ada: 'alive', bob: 'dead', cleo: statusOfCleo }))
  const running = { condition: 'running', side: 0, statuses, client, replica: { isJoined: true, keys: [] } }
  let stepped = Promise.withResolvers<void>()
  const operator = new StoreOperator(new EventLog(now, () => {}), () => stepped.resolve())
  for (const [index, own] of [{}, { condition: 'killed' }, cleo].entries())
    operator.follow({ ...running, name: names[index], ...own } as unknown as StoreMember)
  void operator.run()
  await stepped.promise
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000)
  onTestFinished(() => {
    operator.close()
    clock.mockRestore()
  })
  stepped = Promise.withResolvers()
  await stepped.promise
  return operator.blockers
}

it('offers to give up the data of a dead member if all others are in reach', async () => {
  expect(await blockersWith({}, 'alive')).toEqual(['bob'])
})

it.each([
  ['is stalled', { condition: 'stalled' }, 'alive'],
  ['is across a partition', { side: 2 }, 'alive'],
  ['has not been seen since a heal', {}, 'dead'],
] as const)('does not offer that while a living member %s', async (_, cleo, status) => {
  expect(await blockersWith(cleo, status)).toEqual([])
})
