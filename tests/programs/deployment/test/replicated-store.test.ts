// Goal: examples/replicated-store loses no write and returns no stale value while it scales, deploys and crashes.
// Method: real processes under continuous calls, with a ledger outside them.

import { isFull } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'
import { Ledger } from '../src/replicated-store/ledger.ts'
import { type Report, Servers } from '../src/replicated-store/servers.ts'

const MIB = 2 ** 20
/** 500 MiB in a full run. */
const [KEY_COUNT, VALUE_BYTES] = isFull ? [5120, 100 * 1024] : [200, 10 * 1024]
/**
 * Number of keys that are read after each step. The others are read at the end, so that no read repairs them earlier.
 */
const SAMPLED_KEYS = 100

function describeMemory({ name, peak }: Report): string {
  const [rss, data] = [peak.rssBytes, peak.dataBytes].map((bytes) => Math.round(bytes / MIB))
  return `  ${name}: peak RSS ${rss} MiB, peak data ${data} MiB`
}

it('keeps every write from three servers to five and back, through a deploy and kills during moves', async () => {
  await using servers = new Servers()
  const ledger = new Ledger(servers, KEY_COUNT, VALUE_BYTES)
  const start = (...names: string[]) => Promise.all(names.map((name) => servers.start(name)))
  const stop = (...names: string[]) => Promise.all(names.map((name) => servers.stop(name)))

  /** No call may fail, except those that were sent to the server that the step kills. */
  async function step(name: string, action: () => Promise<unknown>, killed?: string): Promise<void> {
    const [startMs, callCount] = [performance.now(), ledger.callCount]
    await ledger.during(action)
    const [reports, failures] = [await servers.reports(), ledger.failures.splice(0)]
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1)
    const summary = `${name}: ${seconds} s, ${ledger.callCount - callCount} calls, ${failures.length} failed`
    console.log([summary, ...(isFull ? reports.map(describeMemory) : [])].join('\n'))
    await ledger.readFirst(SAMPLED_KEYS)
    expect(ledger.violations, name).toEqual([])
    const unexpected = failures.filter((failure) => !failure.startsWith(`Error: ${killed} failed`))
    expect([...unexpected, ...ledger.failures], name).toEqual([])
  }

  await start('a', 'b', 'c')
  await ledger.writeAll()
  await step('scale to five', () => start('d', 'e'))
  for (const name of isFull ? servers.ready : ['a'])
    await step(`deploy ${name}2 in place of ${name}`, () => start(`${name}2`).then(() => stop(name)))
  await step('kill a receiver', async () => {
    const joining = servers.start('f', { CRASH_AFTER_STORING: String(KEY_COUNT / 4) })
    await expect(joining).rejects.toThrow('f exited with SIGKILL')
  })
  // The new server gets half of the keys, a fifth of them from each of the others.
  const killSender = () => servers.report('a2', { crashAfterReading: KEY_COUNT / 50 }).then(() => start('g'))
  await step('kill a sender', killSender, 'a2')
  expect(servers.ready).not.toContain('a2')
  await step('scale to three', () => stop(...servers.ready.slice(0, 2)))

  expect((await servers.reports()).map(({ keyCount }) => keyCount)).toEqual([KEY_COUNT, KEY_COUNT, KEY_COUNT])
  await ledger.readFirst(KEY_COUNT)
  expect([...ledger.violations, ...ledger.failures]).toEqual([])
  await servers.request('DELETE', '0/value')
  expect(await servers.request('GET', '0/value')).toBeUndefined()
  await stop(...servers.ready)
}, 3_600_000)
