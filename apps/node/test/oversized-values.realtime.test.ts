// Goal: every call refuses a value whose encoding would be enormous, names the limit, and leaves the member running.
// Method: two nodes in a process with a small heap.

import { runCapped } from '@hearsay/test-kit/processes/capped.ts'
import { expect, it } from 'vitest'

const program = `
import { createNode, defineKey, lastWriterMap, orSet, register } from '@hearsay/node'
import { encodeValue } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'

const rowsOf = (shared) => Array.from({ length: 20_000 }, (_, id) => ({ id, shared }))
let deep = {}
for (let level = 0; level < 40; level++) deep = { left: deep, right: deep }
const values = {
  object: rowsOf(Object.fromEntries(Array.from({ length: 300 }, (_, at) => [String.fromCharCode(256 + at), at]))),
  deep,
  text: rowsOf('x'.repeat(1_000_000)),
}

const network = memoryNetwork()
const a = await createNode({ name: 'a', transport: network, logger: false })
const b = await createNode({ name: 'b', transport: network, logger: false, join: [a.address] })
a.handle('get', (name) => values[name])
const calls = {
  answer: (name) => b.request('a', 'get', name),
  request: (name) => b.request('a', 'get', values[name]),
  send: (name) => b.send('a', values[name]),
  broadcast: (name) => b.broadcast(values[name]),
  topic: (name) => b.topic('t').publish(values[name]),
  register: (name) => b.kv.update('r', register, (state) => state.set(values[name])),
  map: (name) => b.kv.update('m', lastWriterMap, (map) => map.set('x', values[name])),
  set: (name) => b.kv.update('s', orSet, (set) => set.add(values[name])),
  publish: (name) => b.publish('p', values[name]),
  default: async (name) => defineKey('d', { default: values[name] }),
  encodeValue: async (name) => encodeValue(values[name]),
  tags: (name) => createNode({ transport: network, logger: false, tags: { name: values[name] } }),
}
const outcomes = {}
for (const [call, run] of Object.entries(calls)) {
  outcomes[call] = []
  for (const name of Object.keys(values))
    outcomes[call].push(await run(name).then(() => 'accepted', (error) => error.code + ' ' + error.message.match(/MAX_\\w+/)))
}
await Promise.all([a.close(), b.close()])
console.log(JSON.stringify(outcomes))
`

it('refuses values with shared objects, shared levels and shared text within a heap of 256 MiB', async () => {
  const refusals = (code: string, ofText: string) => [`${code} MAX_VALUE_FIELDS`, `${code} MAX_VALUE_OBJECTS`, ofText]
  const message = refusals('INVALID_ARGUMENT', 'TOO_LARGE MAX_BODY_BYTES')
  const write = refusals('VALUE_INVALID', 'STORE_FULL MAX_WRITTEN_BYTES')
  expect(await runCapped(import.meta.dirname, program)).toEqual({
    answer: refusals('HANDLER_FAILED', 'TOO_LARGE MAX_BODY_BYTES'),
    ...{ request: message, send: message, broadcast: message, topic: message },
    ...{ register: write, map: write, set: write, publish: write, default: write, encodeValue: write },
    tags: Array(3).fill(expect.stringContaining('MAX_META_BYTES')),
  })
})
