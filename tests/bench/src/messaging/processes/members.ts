/**
 * Members of a cluster whose store is measured, several in a process. It answers lines:
 *
 *   start FIRST COUNT ADDRESS   starts members and joins; the address of the first
 *   members                     the fewest members that one of them considers alive
 *   watch FROM COUNT MS         starts recording which of the changes FROM to FROM + COUNT arrive within MS
 *   write FROM COUNT RATE       the first member writes COUNT changes, RATE per second; resolves after the last one
 *   noted                       which of the changes every member here has recorded, a bit each, in base64
 *   settle NUMBER               waits until every member here has this change
 *   verify COUNT                waits until every member here has the last value of each key, after COUNT changes
 *   agree                       waits until the stores of all members here are the same; how many keys they have
 *   traffic                     bytes that the loopback device of this network has carried
 *   stop
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode, type HearsayNode, register } from '@hearsay/node'
import { answerLines } from '../../processes/lines.ts'
import { loopbackBytes, now } from '../../processes/machine.ts'

/**
 * Number of keys that the changes cycle through. It ensures that no key is rewritten before its previous change's
 * deadline.
 */
const KEYS = 10_000
const AGREEMENT_MS = 120_000

/** A change holds its number and its scheduled time, so that a late writer does not appear fast. */
const numbered = register<readonly [number: number, dueMs: number]>()
const keyOf = (number: number): string => `bench/${number % KEYS}`

const nodes: HearsayNode[] = []
let first = 0
let limitMs = 0
/** A bit for each change, by member. */
let noted: Uint8Array[] = []

async function start(from: number, count: number, address: string): Promise<string> {
  for (let index = 0; index < count; index++) {
    const seed = nodes[0]?.address ?? address
    const name = `member-${from + index}`
    const join = seed === 'none' ? [] : [seed]
    const node = await createNode({ name, join, logger: false, bindAddress: '127.0.0.1', bindPort: 0 })
    node.kv.on('change', ({ value }) => note(index, ...(value as ReturnType<typeof numbered.empty>).value!))
    nodes.push(node)
  }
  return nodes[0]!.address
}

function note(member: number, number: number, dueMs: number): void {
  const at = number - first
  const bits = noted[member]
  if (bits !== undefined && at >= 0 && at >> 3 < bits.length && now() - dueMs <= limitMs)
    bits[at >> 3]! |= 1 << (at & 7)
}

function watch(from: number, count: number, ms: number): string {
  first = from
  limitMs = ms
  noted = nodes.map(() => new Uint8Array(Math.ceil(count / 8)))
  return 'watching'
}

async function write(from: number, count: number, rate: number): Promise<string> {
  const { kv } = nodes[0]!
  const startedAt = now()
  for (let written = 0; written < count;) {
    const due = Math.min(count, Math.ceil(((now() - startedAt) * rate) / 1000))
    const writes: Promise<unknown>[] = []
    for (; written < due; written++) {
      const change = [from + written, startedAt + (written * 1000) / rate] as const
      writes.push(kv.update(keyOf(from + written), numbered, (value) => value.set(change)))
    }
    await Promise.all(writes)
    await sleep(1)
  }
  return 'written'
}

function common(): string {
  const all = noted[0]!.slice()
  for (const bits of noted) for (const [at, byte] of bits.entries()) all[at]! &= byte
  return Buffer.from(all).toString('base64')
}

const allHave = (number: number): boolean =>
  nodes.every(({ kv }) => kv.get(keyOf(number), numbered)?.value?.[0] === number)

async function settle(number: number): Promise<string> {
  await until(() => allHave(number))
  return 'settled'
}

async function verify(count: number): Promise<string> {
  let next = Math.max(0, count - KEYS)
  await until(() => {
    while (next < count && allHave(next)) next++
    return next === count
  })
  return 'verified'
}

async function agree(): Promise<string> {
  const content = ({ kv }: HearsayNode): string =>
    JSON.stringify(Array.from({ length: KEYS }, (_, number) => kv.get(keyOf(number), numbered)?.value))
  await until(() => new Set(nodes.map(content)).size === 1)
  return String(nodes[0]!.kv.keys('bench/').length)
}

async function until(holds: () => boolean): Promise<void> {
  for (const started = now(); !holds(); await sleep(100))
    if (now() - started > AGREEMENT_MS) throw new Error(`stores differ after ${AGREEMENT_MS} ms`)
}

answerLines({
  start: ([from, count, address]) => start(Number(from), Number(count), address!),
  members: () =>
    String(Math.min(...nodes.map((node) => node.members().filter(({ status }) => status === 'alive').length))),
  watch: ([from, count, ms]) => watch(Number(from), Number(count), Number(ms)),
  write: ([from, count, rate]) => write(Number(from), Number(count), Number(rate)),
  noted: common,
  settle: ([number]) => settle(Number(number)),
  verify: ([count]) => verify(Number(count)),
  agree,
  traffic: () => String(loopbackBytes()),
  stop: async () => {
    await Promise.all(nodes.map((node) => node.close()))
    return 'stopped'
  },
})
