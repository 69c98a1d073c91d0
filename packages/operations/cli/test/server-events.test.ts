import { expect, it } from 'vitest'
import { type ServerEvent, serverEvents } from '../src/server-events.ts'

async function read(chunks: readonly string[], maxBytes?: number): Promise<ServerEvent[]> {
  const events: ServerEvent[] = []
  const body = chunks.map((chunk) => Buffer.from(chunk))
  for await (const event of serverEvents(body, 'the daemon', maxBytes)) events.push(event)
  return events
}

it('reads an event with the size of a map of 100,000 entries', async () => {
  const chunks = Array<string>(200).fill('x'.repeat(65_536))
  const events = await read(['event: value\ndata: ', ...chunks, '\n\n'])
  expect(events.map(({ event, data }) => [event, data.length])).toEqual([['value', 200 * 65_536]])
})

it.each(['data: x\n', 'x'])('refuses an event of repeated %j that never ends', async (chunk) => {
  await expect(read(Array<string>(2000).fill(chunk), 1000)).rejects.toThrow('sent an event that is larger than 1000')
})
