// Goal: in a rolling deploy, the sample of docs/streams.md loses no short upload, and a room's sockets are together
// again within a second. Method: every process is replaced while clients upload, and reconnect to any registered one.
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import { begin, digest, ForwardingCluster, type Replica, ROOMS, statusOf } from '../src/forwarding-cluster.ts'
import { soon } from '../src/recipe-cluster.ts'

const UPLOADERS = 8
const SOCKETS_PER_ROOM = 3
const RECONNECT_MS = 50
/** The time between a replica's removal from the load balancer and its SIGTERM, in which connections reach it. */
const DEREGISTER_MS = 500

/** The clients of one room. It is apart while one of them is disconnected, or they are on different members. */
class Room {
  readonly owners = new Array<string | undefined>(SOCKETS_PER_ROOM).fill(undefined)
  longestApartMs = 0
  #apartSince: number | undefined

  set(client: number, owner: string | undefined): void {
    this.owners[client] = owner
    if (this.#apartSince !== undefined)
      this.longestApartMs = Math.max(this.longestApartMs, performance.now() - this.#apartSince)
    const isTogether = owner !== undefined && this.owners.every((each) => each === owner)
    this.#apartSince = isTogether ? undefined : (this.#apartSince ?? performance.now())
  }
}

it('a rolling deploy loses no upload, and splits no room for a second', { timeout: 180_000 }, async () => {
  const cluster = new ForwardingCluster()
  let isRunning = true
  onTestFinished(() => {
    isRunning = false
    cluster.close()
  })
  await cluster.open()
  let turn = 0
  const anyReplica = (): Replica => cluster.replicas[turn++ % cluster.replicas.length]!

  async function stayIn(name: string, room: Room, client: number): Promise<void> {
    for (; isRunning; await sleep(RECONNECT_MS)) {
      const socket = new WebSocket(`ws://127.0.0.1:${anyReplica().port}/rooms/${name}`)
      socket.on('error', () => {}).on('message', (owner) => room.set(client, String(owner)))
      await new Promise((resolve) => socket.on('close', resolve))
      room.set(client, undefined)
    }
  }
  const rooms = ROOMS.map((name) => {
    const room = new Room()
    for (const client of room.owners.keys()) void stayIn(name, room, client)
    return room
  })
  const together = () =>
    soon(async () => {
      const { owners } = await statusOf(cluster.replicas[0]!)
      expect(rooms.map((room) => room.owners)).toEqual(owners.map((owner) => Array(SOCKETS_PER_ROOM).fill(owner)))
    })
  await together()
  for (const room of rooms) room.longestApartMs = 0

  const failures: string[] = []
  let uploads = 0
  async function upload(): Promise<void> {
    const body = randomBytes(50_000)
    const options = { method: 'POST', headers: { 'content-type': 'application/octet-stream' } }
    const { sent, result } = begin(anyReplica(), ROOMS[uploads++ % ROOMS.length]!, options)
    const outcome = result().catch(String)
    sent.write(body.subarray(0, 25_000))
    await sleep(200)
    sent.end(body.subarray(25_000))
    if (!(await outcome).endsWith(digest(body))) failures.push(await outcome)
  }
  const uploading = Array.from({ length: UPLOADERS }, async () => {
    while (isRunning) await upload()
  })

  for (const old of [...cluster.replicas]) {
    await cluster.start(old.framework)
    cluster.deregister(old)
    await sleep(DEREGISTER_MS)
    await cluster.stop(old, 'SIGTERM')
    await cluster.settled()
    await together()
  }
  isRunning = false
  await Promise.all(uploading)

  const apartMs = Math.max(...rooms.map((room) => room.longestApartMs))
  console.log(`${failures.length} of ${uploads} uploads failed, and a room was apart for ${Math.round(apartMs)} ms`)
  expect([failures, cluster.warnings]).toEqual([[], ''])
  expect(uploads).toBeGreaterThan(100)
  expect(apartMs).toBeLessThan(1000)
})
