// Goal: the README's example programs form one chat with two servers and a worker. Method: they run in this process, on
// loopback.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import * as http from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import * as hearsay from '@hearsay/node'
import * as socketIo from 'socket.io'
import { io as connect } from 'socket.io-client'
import { expect, it } from 'vitest'
import * as adapter from '../src/index.ts'

const modules = {
  'node:http': http,
  '@hearsay/node': hearsay,
  '@hearsay/socket.io-adapter': adapter,
  'socket.io': socketIo,
}
const readme = readFileSync(join(import.meta.dirname, '..', 'README.md'), 'utf8')
const [serverProgram, workerProgram] = [...readme.matchAll(/^```js\n([\s\S]*?)^```$/gm)].map(([, code]) =>
  code!
    .replace(/^import (.*) from (.*)$/gm, 'const $1 = modules[$2]')
    .replace(/join: \[.*\]/, "join: seeds, bindAddress: '127.0.0.1', bindPort: 0")
    .replace('listen(3000)', "listen(0, '127.0.0.1')"),
)
const env = { CLUSTER_KEY: Buffer.alloc(32, 1).toString('base64') }
const AsyncFunction = (async () => {}).constructor as FunctionConstructor

interface Server {
  readonly node: hearsay.HearsayNode
  readonly io: socketIo.Server
  readonly httpServer: http.Server
  readonly stop: () => Promise<void>
}

async function start(seeds: readonly string[]): Promise<Server> {
  const run = new AsyncFunction('modules', 'seeds', 'process', `${serverProgram}\nreturn { node, io, httpServer }`)
  let stop: Server['stop'] | undefined
  const started = await run(modules, seeds, {
    env,
    once: (_signal: string, listener: Server['stop']) => (stop = listener),
  })
  if (!started.httpServer.listening) await once(started.httpServer, 'listening')
  return { ...started, stop: stop! }
}

it('the README examples deliver chat messages across two servers and a worker', async () => {
  // Verifies that the README's example addresses were replaced, so that the test never dials them.
  expect(`${serverProgram}${workerProgram}`).not.toContain('10.0.0.')
  const one = await start([])
  const two = await start([one.node.address])
  const clients = [one, two].map(({ httpServer }) =>
    connect(`http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`),
  )
  const next = (name: string) => Promise.all(clients.map((client) => once(client as never, name)))
  await next('connect')
  clients[0]!.emit('chat', 'hello')
  expect(await next('chat')).toEqual([['hello'], ['hello']])

  one.io.socketsJoin('reports')
  await one.io.fetchSockets()
  const finished = next('finished')
  await new AsyncFunction('modules', 'seeds', 'process', workerProgram!)(modules, [two.node.address], { env })
  expect(await finished).toEqual([[{ id: 7 }], [{ id: 7 }]])

  // Events that a server emits during shutdown are still delivered.
  for (const socket of one.io.sockets.sockets.values()) socket.on('disconnect', () => one.io.emit('left'))
  const left = once(clients[1] as never, 'left')
  await one.stop()
  await left
  for (const client of clients) client.close()
  await two.stop()
})
