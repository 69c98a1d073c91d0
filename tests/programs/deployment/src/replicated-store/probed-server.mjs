// The server of examples/replicated-store, which also reports on its storage over IPC, and can crash during a move.
import { Table } from '@hearsay/map/src/storage/table.ts'

const { put, scan } = Table.prototype
let table
const dataBytes = () => table?.totals.bytes ?? 0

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
Table.prototype.put = function (...args) {
  table = this
  count('stored')
  return put.apply(this, args)
}
Table.prototype.scan = function* (range) {
  for (const entry of scan.call(this, range)) {
    count('read')
    yield entry
  }
}

process.on('message', ({ crashAfterReading = itemsLeft.read }) => {
  itemsLeft.read = crashAfterReading
  const now = sample()
  process.send({ keyCount: table?.totals.entries ?? 0, peak })
  peak = now
})
process.channel.unref()

await import('replicated-store/src/server.js')
