/** Starts two chat servers as separate processes. With `--any-port` they listen on free ports. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

const isFree = process.argv.includes('--any-port')
const script = fileURLToPath(new URL('server.js', import.meta.url))

// The terminal sends SIGINT to the whole process group. This process ignores it, and exits after the servers.
process.on('SIGINT', () => {})

async function start(name, httpPort, gossipPort, ...join) {
  const ports = isFree ? ['0', '0'] : [httpPort, gossipPort]
  const child = spawn(process.execPath, [script, name, ...ports, ...join], { stdio: ['ignore', 'pipe', 'inherit'] })
  process.on('SIGTERM', () => child.kill('SIGTERM'))
  child.once('exit', (code, signal) => console.log(`${name} ended (${signal ?? code})`))
  const { value } = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
  if (value === undefined) process.exit(1)
  const { url, gossip, pid } = JSON.parse(value)
  console.log(`${name}: ${url} (process ${pid})`)
  return gossip
}

const first = await start('one', '3001', '7001')
await start('two', '3002', '7002', first)
console.log('Open both and chat. End one of the processes: its pages go on with the other. Ctrl-C ends both.')
