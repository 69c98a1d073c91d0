// Tests that an acknowledged write survives an old deletion and a member with a fast clock, using daemon and CLI
// processes.
import { execFile } from 'node:child_process'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { describe, expect, it } from 'vitest'
import {
  type DaemonProcess,
  eventually,
  json,
  program,
  start,
  startWithClockAhead,
  useBundle,
} from './daemon-process.ts'

useBundle()

const retention = '-memberlist.obsolete-entries-timeout=1s'

/** Runs `hearsay kv` against a daemon, and resolves with its output. */
const kv = ({ ready }: DaemonProcess, args: string[], input = '') =>
  new Promise<string>((resolve, reject) => {
    const command = [program('hearsay.js'), 'kv', ...args, '--http', ready.http]
    execFile(process.execPath, command, (error, out) => (error ? reject(error) : resolve(out))).stdin!.end(input)
  })

const read = async ({ ready }: DaemonProcess, key: string): Promise<string | undefined> => {
  const response = await fetchApi(`${ready.http}/api/v1/kv/${key}`)
  const text = await response.text()
  return response.ok ? text : undefined
}
const shows = (daemon: DaemonProcess, key: string, text: string) =>
  eventually(
    () => read(daemon, key),
    (value) => value?.includes(text) ?? false,
  )
const purges = ({ ready }: DaemonProcess, key: string) =>
  eventually(
    () => json(`${ready.http}/api/v1/kv`),
    (list) => !JSON.stringify(list).includes(`"${key}"`),
  )
/** Resolves when the daemon has completed a further round of anti-entropy. */
async function compares({ ready }: DaemonProcess): Promise<void> {
  const rounds = async () => {
    const metrics = await (await fetch(`${ready.http}/metrics`)).text()
    return Number(/^hearsay_\w*comparisons_total (\d+)/m.exec(metrics)![1])
  }
  const before = await rounds()
  await eventually(rounds, (count) => count > before)
}

describe.concurrent('an acknowledged write', { timeout: 90_000 }, () => {
  it('survives when its value was exported before the key was deleted and purged', async () => {
    const one = await start('one', retention)
    const two = await start('two', retention, `-memberlist.join=${one.ready.memberlist}`)
    const codec = ['--codec', 'hearsay.lastWriterMap']
    await kv(one, ['put', 'flags', '{"entries":{"checkout":{"value":"enabled"}}}', ...codec])
    await shows(two, 'flags', 'enabled')
    const file = await kv(one, ['get', 'flags'])
    await kv(one, ['delete', 'flags'])
    await Promise.all([purges(one, 'flags'), purges(two, 'flags')])

    await kv(one, ['put', 'flags', ...codec], file)
    await shows(two, 'flags', 'enabled')
    const three = await start('three', retention, `-memberlist.join=${two.ready.memberlist}`)
    await compares(three)
    for (const daemon of [one, two, three]) expect(await read(daemon, 'flags')).toContain('enabled')
  })

  it.for([4 * 60_000, 8 * 3_600_000])(
    'lasts for its TTL although the clock of another member is %i ms ahead',
    async (aheadMs) => {
      const writer = await start('writer')
      const seed = `-memberlist.join=${writer.ready.memberlist}`
      const value = '{"entries":{"short":{"value":"brief","ttlMs":200000},"long":{"value":"permanent"}}}'
      await kv(writer, ['put', 'bans', value, '--codec', 'hearsay.lastWriterMap'])
      const reader = await startWithClockAhead(aheadMs, 'reader', seed)
      expect(await shows(reader, 'bans', 'permanent')).not.toContain('brief')

      // The reader sends its state to a new member, and then runs anti-entropy with a member that has the entry.
      const late = await start('late', `-memberlist.join=${reader.ready.memberlist}`)
      await Promise.all([shows(late, 'bans', 'brief'), compares(reader)])
      for (const daemon of [writer, late]) expect(await read(daemon, 'bans')).toContain('brief')
      await eventually(
        async () => (await fetch(`${writer.ready.http}/metrics`)).text(),
        (metrics) => metrics.includes('hearsay_clock_skew_seconds{member="reader"}'),
      )
    },
  )
})
