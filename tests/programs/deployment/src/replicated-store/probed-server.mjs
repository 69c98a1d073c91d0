// The server of examples/replicated-store, which also reports on its storage over IPC, and can crash during a move.
import { items } from 'replicated-store/src/storage.js'

const [set, values] = [items.set.bind(items), items.values.bind(items)]
const dataBytes = () => [...values()].reduce((sum, { value }) => sum + (value?.length ?? 0), 0)

let peak = { rssBytes: 0, dataBytes: 0 }
function sample() {
  const [rss, data] = [process.memoryUsage.rss(), dataBytes()]
  peak = { rssBytes: Math.max(peak.rssBytes, rss), dataBytes: Math.max(peak.dataBytes, data) }
  return { rssBytes: rss, dataBytes: data }
}
setInterval(sample, 50).unref()

/** Number of items that the process stores, or looks at for a move, before it kills itself. */
const itemsLeft = { stored: Number(process.env.CRASH_AFTER_STORING ?? Infinity), read: Infinity }
const count = (what) => --itemsLeft[what] < 0 && process.kill(process.pid, 'SIGKILL')
items.set = (key, item) => {
  count('stored')
  return set(key, item)
}
items.values = function* () {
  for (const item of values()) {
    count('read')
    yield item
  }
}

process.on('message', ({ crashAfterReading = itemsLeft.read }) => {
  itemsLeft.read = crashAfterReading
  const now = sample()
  process.send({ keyCount: items.size, peak })
  peak = now
})
process.channel.unref()

await import('replicated-store/src/server.js')
