// examples/rooms on the packed packages: real processes under load, through a rolling deploy, a scale-down, a full
// restart, crashes and a restart of the seed.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { Database } from 'rooms/src/database.js'

const ROOMS = Array.from({ length: 60 }, (_, index) => `room-${index}`)
const WRITERS = 16
/** Timeout for every wait. Only a failing run reaches it. */
const TIMEOUT_MS = 90_000
/**
 * A module that each process preloads. It appends to the file `reloads` whenever `load` returns a version that another
 * process has saved.
 */
const RECORD_RELOADS = `
import { appendFileSync } from 'node:fs'
import { Database } from './src/database.js'
const { latest, insert } = Database.prototype
const ownPositions = new Map()
Database.prototype.insert = function (id, posts) {
  for (const { position } of posts) ownPositions.set(id, position)
  return insert.call(this, id, posts)
}
Database.prototype.latest = async function (id, count) {
  const posts = await latest.call(this, id, count)
  // A single row is a reader's check for late commits, not a load.
  if (count > 1 && posts.at(-1)?.position > (ownPositions.get(id) ?? -1)) appendFileSync('reloads', id + ' ')
  return posts
}`

/** `installInto` installs a packed package in a folder. */
export async function checkRooms(folder, installInto) {
  const example = join(root, 'examples', 'rooms')
  for (const name of Object.keys(JSON.parse(readFileSync(join(example, 'package.json'), 'utf8')).dependencies)) {
    const path = join(folder, 'node_modules', name)
    mkdirSync(dirname(path), { recursive: true })
    if (name.startsWith('@hearsay/')) installInto(folder, name)
    else symlinkSync(join(example, 'node_modules', name), path, 'junction')
  }
  for (const file of ['package.json', 'src', 'page'])
    cpSync(join(example, file), join(folder, file), { recursive: true })
  writeFileSync(join(folder, 'record-reloads.js'), RECORD_RELOADS)
  writeFileSync(join(folder, 'reloads'), '')
  const service = new Service(folder, await Database.open({ directory: join(folder, 'data') }))
  const clients = new Clients(service)
  let hasFailed = false
  try {
    for (const [name, step] of Object.entries(steps))
      await check(`examples/rooms: ${name}`, async () => {
        assert.ok(!hasFailed, 'an earlier step failed')
        try {
          await step(service, clients)
        } catch (error) {
          hasFailed = true
          throw new Error(`${error.message}\n${service.log}`)
        }
      })
  } finally {
    await service.close()
  }
}

/** Each step continues with the processes and rooms of the one before. */
const steps = {
  async 'a rolling deploy loses no append and fails no call'(service, clients) {
    for (let count = 0; count < 3; count++) await service.start()
    await clients.during(async () => {
      for (const old of [...service.servers]) {
        await service.start()
        await service.stop(old)
        await clients.progress()
      }
    })
    await assertHandedOver(service, clients)
  },

  async 'a scale-down from six to two loses no append and fails no call'(service, clients) {
    await clients.during(async () => {
      await Promise.all([service.start(), service.start(), service.start()])
      await clients.progress()
      await Promise.all(service.servers.slice(1, 5).map((server) => service.stop(server)))
    })
    await assertHandedOver(service, clients)
  },

  async 'a full restart loses no append'(service, clients) {
    await Promise.all([...service.servers].map((server) => service.stop(server)))
    for (let count = 0; count < 3; count++) await service.start()
    assertContains(await clients.readAll(), clients.acknowledged)
    assert.notEqual(service.reloads(), '', 'no reload was recorded')
  },

  async 'kill -9 of one process loses no append'(service, clients) {
    // The other servers joined later, so no room is being handed over to this one.
    const [victim] = service.servers
    const saved = clients.acknowledged.splice(0)
    const isVictims = ({ heldBy }) => heldBy === victim.name
    await clients.during(async () => {
      const { acknowledged } = clients
      await until(() => acknowledged.some(isVictims) && !acknowledged.every(isVictims), 'rooms on several processes')
      await service.stop(victim, 'SIGKILL')
    })
    for (const { code, message } of clients.failed) assert.equal(code, 'OUTCOME_UNKNOWN', message)
    assertContains(await clients.readAll(), [...saved, ...clients.acknowledged])
  },

  async 'a restart of the first process of the README loses no append'(service, clients) {
    await Promise.all([...service.servers].map((server) => service.stop(server)))
    clients.acknowledged = []
    clients.failed = []
    const port = await freePort()
    const startFirst = () => service.startWith('a', ['--gossip', `${port}`])
    const first = await startFirst()
    await service.startWith('b', ['--gossip', `${await freePort()}`, '--join', `127.0.0.1:${port}`])
    await clients.during(async () => {
      await service.stop(first)
      await clients.progress()
      await startFirst()
    })
    assert.deepEqual(clients.failed, [])
    assertContains(await clients.readAll(), clients.acknowledged)
  },

  async 'kill -9 of every process loses no append'(service, clients) {
    clients.acknowledged = []
    await clients.during(() => clients.progress())
    await Promise.all([...service.servers].map((server) => service.stop(server, 'SIGKILL')))
    await service.start()
    assertContains(await clients.readAll(), clients.acknowledged)
  },
}

async function assertHandedOver(service, clients) {
  assert.deepEqual(clients.failed, [])
  const rooms = await clients.readAll()
  assertContains(rooms, clients.acknowledged)
  assert.equal([...rooms.values()].flat().length, clients.acknowledged.length)
  // A room is saved before it moves to a new host, but the receiver must not need that copy.
  assert.equal(service.reloads(), '', 'rooms moved through the database')
}

/** Each append must be at the position that its response gave, and no operation may occur twice. */
function assertContains(rooms, appends) {
  const missing = appends.filter(({ room, op, position }) => rooms.get(room)[position] !== op)
  assert.ok(
    missing.length === 0,
    `${missing.length} of ${appends.length} acknowledged appends are missing, such as ${JSON.stringify(missing[0])}`,
  )
  const ops = [...rooms.values()].flat()
  assert.equal(ops.length - new Set(ops).size, 0, 'operations were appended twice')
}

async function until(isTrue, what) {
  for (const startMs = performance.now(); !(await isTrue()); await pause(5))
    assert.ok(performance.now() - startMs < TIMEOUT_MS, `timed out waiting for ${what}`)
}

/** The processes, behind a load balancer that drains each one before it is stopped. */
class Service {
  /** The processes that receive requests, oldest first. */
  servers = []
  /** The standard error of all processes. */
  log = ''
  /** @type {Database} */
  database
  #folder
  #children = []
  #requests = 0

  constructor(folder, database) {
    this.#folder = folder
    this.database = database
  }

  /**
   * Starts a process with `--save-ms`, which must still be accepted. Its seeds include itself, as with a DNS name. It
   * would otherwise count as a job, whose leave rejects if its seeds have crashed.
   */
  async start() {
    const port = await freePort()
    const others = this.servers.map(({ gossip }) => gossip)
    const seeds = others.length === 0 ? [] : [...others, `127.0.0.1:${port}`].flatMap((seed) => ['--join', seed])
    const flags = ['--gossip', `${port}`, ...seeds, '--save-ms', '86400000']
    return this.startWith(`server-${this.#children.length}`, flags)
  }

  /**
   * @param {string} name
   * @param {string[]} flags
   */
  async startWith(name, flags) {
    const child = spawn(
      process.execPath,
      ['--import', './record-reloads.js', 'src/server.js', '--name', name, ...flags],
      { cwd: this.#folder, env: { ...process.env, DATABASE_URL: '' } },
    )
    this.#children.push(child)
    child.stderr.on('data', (data) => (this.log += `${name}: ${data}`))
    let ready
    createInterface({ input: child.stdout }).once('line', (line) => (ready = JSON.parse(line)))
    await until(() => ready || hasExited(child), `${name} to start`)
    assert.ok(ready, `${name} did not start`)
    this.servers.push({ ...ready, child, inFlight: 0 })
    return this.servers.at(-1)
  }

  async stop(server, signal = 'SIGTERM') {
    const { name, child } = server
    this.servers = this.servers.filter((each) => each !== server)
    await until(() => server.inFlight === 0, `${name} to answer`)
    child.kill(signal)
    await until(() => hasExited(child), `${name} to exit`)
    if (signal === 'SIGTERM') assert.equal(child.exitCode, 0, `${name} did not exit cleanly`)
  }

  /** Resolves with the body of the response, which has a `message` if the request failed. */
  async request(room, options) {
    const server = this.servers[this.#requests++ % this.servers.length]
    server.inFlight++
    try {
      const response = await fetch(`${server.url}/rooms/${room}`, {
        ...options,
        signal: AbortSignal.timeout(TIMEOUT_MS),
      })
      return await response.json()
    } catch (error) {
      return { message: `${server.name}: ${error.cause ?? error}` }
    } finally {
      server.inFlight--
    }
  }

  /** @returns {string} The saved rooms that have been loaded. */
  reloads() {
    return readFileSync(join(this.#folder, 'reloads'), 'utf8')
  }

  async close() {
    const running = this.#children.filter((child) => !hasExited(child))
    await Promise.all(running.map((child) => child.kill('SIGKILL') && once(child, 'exit')))
    await this.database.close()
  }
}

const hasExited = ({ exitCode, signalCode }) => exitCode !== null || signalCode !== null

/** Writers that append unique operations to random rooms, and never retry. */
class Clients {
  acknowledged = []
  failed = []
  #service
  #ops = 0

  constructor(service) {
    this.#service = service
  }

  /** Writes before, during and after `work`. */
  async during(work) {
    let isWriting = true
    const writers = Array.from({ length: WRITERS }, async () => {
      // The pause leaves processor time for the servers.
      for (; isWriting; await pause(60)) await this.#append(ROOMS[Math.floor(Math.random() * ROOMS.length)])
    })
    try {
      await this.progress()
      await work()
      await this.progress()
    } finally {
      isWriting = false
      await Promise.all(writers)
    }
  }

  /** Resolves after a few more appends for each room, on average. */
  progress() {
    const count = this.acknowledged.length + 4 * ROOMS.length
    return until(() => this.acknowledged.length >= count, 'appends')
  }

  /** Resolves with the operations of each room. */
  async readAll() {
    const read = async (room) => {
      const { ops, message } = await this.#service.request(room)
      assert.ok(ops, message)
      return [room, ops]
    }
    return new Map(await Promise.all(ROOMS.map(read)))
  }

  async #append(room) {
    const op = `op-${this.#ops++}`
    const response = await this.#service.request(room, { method: 'POST', body: op })
    const outcomes = 'position' in response ? this.acknowledged : this.failed
    outcomes.push({ room, op, ...response })
  }
}
