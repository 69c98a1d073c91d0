// Goal: with the sample of docs/streams.md, a deploy fails no request, and a crash only those in flight, never silently.
// Method: the sample in three processes with a key: node:http, Express and Fastify. The tests share them.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Agent } from 'node:http'
import { connect } from 'node:net'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import {
  begin,
  call,
  digest,
  ForwardingCluster,
  FRAMEWORKS,
  manualPage,
  type Replica,
  ROOMS,
  sample,
  statusOf,
} from '../src/forwarding-cluster.ts'
import { Load } from '../src/forwarding-load.ts'
import { soon } from '../src/recipe-cluster.ts'

const cluster = new ForwardingCluster()
const body = randomBytes(1_000_000)
const POST = { method: 'POST', headers: { 'content-type': 'application/octet-stream' } }

beforeAll(() => cluster.open(), 60_000)
afterAll(() => cluster.close())

async function enter({ port }: Replica, room: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/rooms/${room}`)
  const closed = new Promise((resolve) => socket.on('close', resolve))
  return { socket, closed, owner: String((await once(socket, 'message'))[0]) }
}

/** Starts an upload, and resolves when the owner's application is reading it. */
async function halfUpload(edge: Replica, owner: Replica, room: string, agent: Agent | false = false) {
  const { started } = await statusOf(owner)
  const { sent, response, result } = begin(edge, room, { ...POST, agent })
  const outcome = result().catch(({ code }) => code)
  sent.write(body.subarray(0, 1000))
  await soon(async () => expect(await statusOf(owner)).toMatchObject({ started: started + 1 }))
  return { sent, response, outcome, finish: () => sent.end(body.subarray(1000)) }
}

it('is the sample of the manual, in ten lines', () => {
  expect(manualPage('streams.md')).toContain(`\`\`\`typescript\n${sample}\`\`\``)
  expect(sample.match(/^.+$/gm)).toHaveLength(10)
})

it("sends each request of a kept connection to its own room's owner", async () => {
  const [edge] = cluster.replicas as [Replica]
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const requests = ROOMS.map((room) => begin(edge, room, { agent }))
  for (const { sent } of requests) sent.end()
  const { owners } = await statusOf(edge)
  expect(await Promise.all(requests.map(({ result }) => result()))).toEqual(owners.map((name) => `200 ${name}`))
  expect(new Set(requests.map(({ sent }) => sent.socket)).size).toBe(1)
})

it.each([
  ['request', ''],
  ['WebSocket', 'Connection: upgrade\r\nUpgrade: websocket\r\n'],
])('survives a client that resets its %s while the stream is being opened', async (_, fields) => {
  const { owner, edge, room } = await cluster.roles('http')
  owner.child.kill('SIGSTOP')
  try {
    const socket = connect(edge.port, '127.0.0.1')
    socket.write(`GET /rooms/${room} HTTP/1.1\r\nHost: test\r\n${fields}\r\n`)
    await sleep(100)
    await once(socket.resetAndDestroy(), 'close')
    await statusOf(edge)
  } finally {
    owner.child.kill('SIGCONT')
  }
  expect(await call(edge, room)).toBe(`200 ${owner.name}`)
})

describe.each(FRAMEWORKS)('an owner with %s', (framework) => {
  it('receives uploads and WebSockets through every member', async () => {
    const { owner, room } = await cluster.roles(framework)
    for (const edge of cluster.replicas) {
      expect(await call(edge, room, POST, body)).toBe(`200 ${owner.name} ${digest(body)}`)
      const client = await enter(edge, room)
      client.socket.send(body)
      const [echo] = await once(client.socket, 'message')
      client.socket.close(1000)
      expect([client.owner, digest(echo), await client.closed]).toEqual([owner.name, digest(body), 1000])
    }
  })

  it('sees an aborted upload fail', async () => {
    const { owner, edge, room } = await cluster.roles(framework)
    const { aborted } = await statusOf(owner)
    const { sent } = await halfUpload(edge, owner, room)
    sent.destroy()
    await soon(async () => expect(await statusOf(owner)).toMatchObject({ aborted: aborted + 1 }))
  })

  it('is held back by a client that does not read', async () => {
    const { owner, edge, room } = await cluster.roles(framework)
    const { sent, response } = begin(edge, `${room}/endless`)
    sent.end()
    await response
    await soon(async () => {
      const { produced } = await statusOf(owner)
      await sleep(200)
      expect(await statusOf(owner)).toMatchObject({ produced })
    })
    sent.destroy()
  })
})

it('finishes an upload on an owner that is leaving, and moves its WebSockets at once', async () => {
  const { owner, edge, room } = await cluster.roles('fastify')
  const [client, upload] = [await enter(edge, room), await halfUpload(edge, owner, room)]
  const stopped = cluster.stop(owner, 'SIGTERM')
  await client.closed
  const again = await enter(edge, room)
  again.socket.close()
  expect(again.owner).not.toBe(owner.name)
  upload.finish()
  expect(await upload.outcome).toBe(`200 ${owner.name} ${digest(body)}`)
  await Promise.all([stopped, cluster.start('fastify')])
  await cluster.settled()
  expect(cluster.warnings).toBe('')
})

it('a rolling deploy under load fails no request, and serves each once, on its owner', {
  timeout: 120_000,
}, async () => {
  const load = new Load(cluster)
  for (const old of [...cluster.replicas]) {
    await cluster.start(old.framework)
    await load.deregister(old)
    await cluster.stop(old, 'SIGTERM')
    await cluster.settled()
    await load.progress()
  }
  const calls = await load.stop()
  expect(calls.filter(({ failure }) => failure)).toEqual([])
  load.assertLedger()
  expect(new Set(calls.map(({ member }) => member)).size).toBe(6)
  expect(cluster.warnings).toBe('')
})

it('a kill under load fails only requests of that member, and serves none twice', { timeout: 120_000 }, async () => {
  const load = new Load(cluster)
  const [victim] = cluster.replicas as [Replica]
  const { owners } = await statusOf(victim)
  await load.progress()
  await cluster.stop(victim, 'SIGKILL')
  await cluster.settled()
  const settledAt = load.count
  await load.progress()
  const failed = (await load.stop()).filter(({ failure }) => failure)
  const isOfVictim = ({ entry, room }: (typeof failed)[number]): boolean =>
    entry === victim.name || owners[ROOMS.indexOf(room)] === victim.name
  expect(failed.filter((each) => !isOfVictim(each) || each.id >= settledAt)).toEqual([])
  expect(failed.filter(({ failure }) => !/^(status 502|ECONNRESET|ECONNREFUSED|EPIPE)$/.test(failure!))).toEqual([])
  load.assertLedger()
  await cluster.start(victim.framework)
  await cluster.settled()
})

it('fails only what was in flight on a member that is killed', async () => {
  const { owner, edge, third, room } = await cluster.roles('express')
  const otherRoom = await cluster.roomOf(third)
  const [lost, kept] = [await halfUpload(edge, owner, room), await halfUpload(edge, third, otherRoom)]
  const [closed, open] = [await enter(edge, room), await enter(edge, otherRoom)]
  const { aborted } = await statusOf(third)
  await halfUpload(owner, third, otherRoom)
  const download = begin(edge, `${room}/endless`)
  download.sent.end()
  const response = await download.response

  await cluster.stop(owner, 'SIGKILL')
  const later = Promise.all(ROOMS.map((each) => call(edge, each, POST, body.subarray(0, 10))))
  await expect(finished(response.resume())).rejects.toMatchObject({ code: 'ECONNRESET' })
  expect([await lost.outcome, await closed.closed]).toEqual([expect.stringMatching(/^(502 |ECONNRESET|EPIPE)$/), 1006])
  expect(await later).toEqual(ROOMS.map(() => expect.stringMatching(`^200 \\S+ ${digest(body.subarray(0, 10))}$`)))
  kept.finish()
  expect([await kept.outcome, open.socket.readyState]).toEqual([`200 ${third.name} ${digest(body)}`, WebSocket.OPEN])
  expect(await statusOf(third)).toMatchObject({ aborted: aborted + 1 })
  open.socket.close()
})
