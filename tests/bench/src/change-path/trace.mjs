// Prints, as JSON, the names of the functions that one change runs through, by file. The argument is a checkout.

import { Session } from 'node:inspector/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

/** A function counts if it runs for most of the changes, which leaves out first-time work and probes. */
const CHANGES = 21
/** Time for the acknowledgement to return to the writer. */
const ACKNOWLEDGEMENT_MS = 30
const PAUSE_MS = 300

const root = `${pathToFileURL(process.argv[2]).href}/`
const session = new Session()
session.connect()
await session.post('Profiler.enable')
// Coverage starts before the import, because V8 does not count calls of code that it compiled earlier.
await session.post('Profiler.startPreciseCoverage', { callCount: true })
const { createNode, register } = await import(`${root}apps/node/src/index.ts`)

/** Returns the functions of the checkout that ran since the previous call. */
async function takeCalled() {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  return result.flatMap(({ url, functions }) => {
    const file = url.slice(root.length)
    if (!url.startsWith(root) || !/^(apps|packages)\/.+\/src\//.test(file)) return []
    return functions
      .filter(({ ranges }) => ranges[0].count > 0)
      .map(({ functionName, ranges }) => ({ id: `${file}:${ranges[0].startOffset}`, file, name: functionName }))
  })
}

const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }
const writer = await createNode(loopback)
const receiver = await createNode({ ...loopback, join: [writer.address] })
const changes = receiver.kv.watch('key')

const counts = new Map()
const byFile = {}
for (let change = 0; change < CHANGES; change++) {
  await sleep(PAUSE_MS)
  await takeCalled()
  await writer.kv.update('key', register, (state) => state.set(change))
  const { value: notification } = await changes.next()
  if (notification.value.value !== change) throw new Error(`change ${change} did not arrive`)
  await sleep(ACKNOWLEDGEMENT_MS)
  for (const { id, file, name } of await takeCalled()) {
    counts.set(id, (counts.get(id) ?? 0) + 1)
    if (counts.get(id) === Math.ceil(CHANGES / 2)) byFile[file] = [...(byFile[file] ?? []), name || '(anonymous)']
  }
}
console.log(JSON.stringify(byFile))
await Promise.all([writer.close(), receiver.close()])
