// Goal: whatever a handler and its opener do, data is delivered or its loss is reported; an exchange that follows the
// manual completes without a warning; a stream counts until its handler has settled; and a leave waits for handlers.
// Method: random scripts for both ends on virtual time, with a ledger of what each end has seen, and the log.
import type { Duplex } from 'node:stream'
import { defineStream } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const STREAMS = 40
const SIZES = [0, 10, 10, 300_000]
const DELAYS_MS = [0, 0, 3, 100, 3500]
const ORDERS = [['read', 'write'], ['write', 'read'], ['both'], ['read'], ['write'], []] as const

interface Script {
  readonly steps: readonly ('read' | 'write' | 'both')[]
  readonly delaysMs: readonly number[]
  readonly size: number
  readonly last: 'return' | 'throw' | 'destroy' | 'hang'
}

/** What one end has seen. */
class Ledger {
  readBytes = 0
  hasWritten = false
  hasEnded = false
  hasFinished = false
  isDone = false
}

async function play(duplex: Duplex, script: Script, ledger: Ledger, sleep: (ms: number) => Promise<void>) {
  const read = () =>
    new Promise<void>((resolve) => {
      if (duplex.destroyed) return resolve()
      duplex.on('data', (chunk) => (ledger.readBytes += chunk.length)).on('close', resolve)
      duplex.on('end', () => (ledger.hasEnded = true)).on('end', resolve)
    })
  const write = () =>
    new Promise<void>((resolve) => {
      ledger.hasWritten = true
      duplex.end(Buffer.alloc(script.size), (error?: Error | null) => {
        ledger.hasFinished = !error
        resolve()
      })
    })
  for (const [index, step] of script.steps.entries()) {
    if (script.delaysMs[index]) await sleep(script.delaysMs[index])
    await Promise.all([step !== 'write' && read(), step !== 'read' && write()])
  }
  if (script.last === 'hang') await new Promise(() => {})
  ledger.isDone = true
  if (script.last === 'destroy') duplex.destroy()
  if (script.last === 'throw') throw Object.assign(new Error('refused'), { code: 'REFUSED' })
}

it.each([...upTo(9).map((index) => index + 1), 35])('seed %i', async (seed) => {
  const cluster = new Cluster(seed)
  const random = cluster.world.random('scripts')
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)]!
  const log: string[] = []
  const record = (...line: unknown[]) => void log.push(JSON.stringify(line))
  const logger = { debug() {}, info() {}, warn: record, error: record }
  const a = await cluster.start('a', undefined, { logger })
  const b = await cluster.start('b', a, { logger })
  const { system } = cluster.hosts.named('timers').spawn().options
  const sleep = (ms: number) => new Promise<void>((resolve) => system.arm(ms, resolve))
  const newScript = (lasts: readonly Script['last'][]): Script => ({
    steps: pick(ORDERS),
    delaysMs: [pick(DELAYS_MS), pick(DELAYS_MS)],
    size: pick(SIZES),
    last: pick(['return', 'return', 'return', 'return', ...lasts]),
  })
  const leaves = seed % 3 === 0

  const streams = upTo(STREAMS).map((index) => {
    const definition = defineStream(`s${index}.`)
    // `early` stands for an async handler that goes on in callbacks after its first step.
    const style = pick(['promise', 'promise', 'callbacks', 'early'] as const)
    const handler = newScript(style === 'promise' ? ['throw', 'destroy', 'hang'] : ['destroy'])
    const [opener, near, far] = [newScript(['destroy']), new Ledger(), new Ledger()]
    b.node.stream(definition).handle((duplex) => {
      if (style === 'promise') return play(duplex, handler, far, sleep)
      if (style === 'callbacks') return void play(duplex, handler, far, sleep)
      const first = play(duplex, { ...handler, steps: handler.steps.slice(0, 1), last: 'return' }, far, sleep)
      const rest = { ...handler, steps: handler.steps.slice(1), delaysMs: [1 + handler.delaysMs[1]!] }
      void first.then(() => play(duplex, rest, far, sleep))
      return first
    })
    const opening = pick([a, a, b]).node.stream(definition).open('b')
    void opening.then(
      (duplex) => {
        // Every opener gives up in the end.
        system.arm(100_000, () => duplex.destroy())
        return play(duplex, opener, near, sleep)
      },
      () => {},
    )
    return { name: definition.name, style, handler, opener, near, far }
  })
  await cluster.wait(leaves ? 50 : 200_000)
  if (leaves) await cluster.finish(b.node.leave(), 60_000)
  const logAtLeave = log.join('\n')
  const doneAtLeave = streams.map(({ far }) => far.isDone)
  if (leaves) await cluster.wait(200_000)

  for (const [index, { name, style, handler, opener, near, far }] of streams.entries()) {
    const story = JSON.stringify({ name, style, handler, opener, near, far })
    const isLogged = log.some((line) => line.includes(name))
    const hangs = style === 'promise' && !far.isDone
    if (near.hasFinished && far.readBytes < opener.size && !(leaves && hangs))
      expect(isLogged, `a lost upload is logged: ${story}`).toBe(true)
    if (near.hasEnded && far.hasWritten && near.readBytes < handler.size)
      expect(isLogged, `a lost reply is logged: ${story}`).toBe(true)
    if (far.hasEnded && near.hasWritten && far.readBytes < opener.size)
      expect(isLogged, `a shortened upload is logged: ${story}`).toBe(true)

    const uses = ({ steps }: Script, step: 'read' | 'write') => steps.includes(step) || steps.includes('both')
    const isTwoWay = [handler, opener].every((end) => uses(end, 'read') && uses(end, 'write') && end.last === 'return')
    // Two ends that wait for each other are the application's fault. An opener that reads first looks like a download.
    const canProceed = handler.steps[0] !== opener.steps[0] || opener.steps[0] === 'both'
    const isDownload = style === 'callbacks' && handler.steps[0] === 'write' && opener.steps[0] === 'read'
    const isEmptyUpload = style === 'callbacks' && opener.size === 0
    if (isTwoWay && canProceed && !isDownload && !isEmptyUpload && style !== 'early' && !leaves) {
      const seen = [near.hasEnded, near.hasFinished, far.hasEnded, far.hasFinished, near.readBytes, far.readBytes]
      expect([...seen, isLogged], story).toEqual([true, true, true, true, handler.size, opener.size, false])
    }
    if (leaves && style === 'promise' && !doneAtLeave[index])
      expect(logAtLeave, `a leave waits for a handler, or says so: ${story}`).toContain('HEARSAY_LEAVE_CUT_SHORT')
    if (!leaves && hangs && !far.hasFinished && !near.hasEnded)
      expect(
        b.node.problems().some(({ message }) => message.includes(name)),
        story,
      ).toBe(true)
  }
  const hung = streams.filter(({ style, far }) => style === 'promise' && !far.isDone)
  expect(a.node.metrics().messaging.openStreams).toBe(0)
  if (!leaves) expect(b.node.metrics().messaging.openStreams).toBe(hung.length)
})
