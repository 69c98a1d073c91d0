// Kills one process of a new cluster, and times how the survivors learn of it.

import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'

const TIMEOUT_MS = 120_000
/** Time for the joins to end. A random probe interval is added, so that the crash has no fixed phase. */
const SETTLE_MS = 2000
const PROBE_INTERVAL_MS = 1000

class Member extends EventEmitter {
  /** The members that this one has declared dead. */
  deaths = []
  #lastId = 0

  /** @param {string} file @param {string[]} args */
  constructor(file, args) {
    super()
    this.child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.exited = once(this.child, 'exit')
    createInterface({ input: this.child.stdout }).on('line', (line) => {
      // A killed process may leave an unfinished line.
      if (this.child.killed) return
      const message = JSON.parse(line)
      if (message.event === 'leave') this.deaths.push(message.name)
      this.emit(message.event === 'leave' ? `death ${message.name}` : (message.event ?? `reply ${message.id}`), message)
    })
  }

  /** @param {string} event */
  async next(event) {
    return (await once(this, event, { signal: AbortSignal.timeout(TIMEOUT_MS) }))[0]
  }

  /** @param {string} command @param {object} [fields] */
  async request(command, fields) {
    const id = ++this.#lastId
    this.child.stdin.write(`${JSON.stringify({ id, command, ...fields })}\n`)
    const { result, error } = await this.next(`reply ${id}`)
    if (error) throw new Error(`${command}: ${error}`)
    return result
  }

  kill() {
    this.child.kill('SIGKILL')
    return this.exited
  }
}

/**
 * @param {{ system: 'hearsay' | 'memberlist', program: string, size: number, restarts: boolean }} setting
 * @returns {Promise<{ knownMs: number, requestsMs?: number, falseDeaths: number }>}
 */
export async function failoverTrial({ system, program, size, restarts }) {
  const members = []

  async function start(port) {
    const seeds = members.slice(0, 1).map(({ address }) => address)
    const name = randomUUID()
    const member =
      system === 'hearsay'
        ? new Member(process.execPath, [program, `${port}`, ...seeds])
        : new Member(program, ['-preset=lan', `-name=${name}`, `-bind-port=${port}`])
    members.push(member)
    Object.assign(member, { name, port }, await member.next('ready'))
    if (system === 'memberlist' && seeds.length > 0) await member.request('join', { addrs: seeds })
  }

  async function restart(victim, survivors) {
    await start(victim.port)
    if (system !== 'hearsay') return undefined
    const joinedAtMs = performance.now()
    await Promise.all(survivors.map((member) => member.request('ring')))
    return performance.now() - joinedAtMs
  }

  try {
    while (members.length < size) await start(await freePort())
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    for (const member of members)
      while ((await member.request('members')).length < size) await sleep(100, 0, { signal })
    if (system === 'hearsay') for (const member of members) await member.request('ring')
    await sleep(SETTLE_MS + Math.random() * PROBE_INTERVAL_MS)

    const [victim, survivors] = [members.at(-1), members.slice(0, -1)]
    const killedAtMs = performance.now()
    const [knownMs, requestsMs] = await Promise.all([
      Promise.all(survivors.map((member) => member.next(`death ${victim.name}`))).then(
        () => performance.now() - killedAtMs,
      ),
      victim.kill().then(() => (restarts ? restart(victim, survivors) : undefined)),
    ])
    const falseDeaths = members.flatMap(({ deaths }) => deaths).filter((name) => name !== victim.name).length
    return { knownMs, requestsMs, falseDeaths }
  } finally {
    await Promise.all(members.map((member) => member.kill()))
  }
}
