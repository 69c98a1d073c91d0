// Finds free ports for programs that need a port number before they start.

import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * The range to pick from. It lies below the ephemeral ports, which the system assigns to outgoing connections and to
 * port 0, and above 10080, the highest port that `fetch` and browsers refuse.
 */
const [LOWEST, HIGHEST] = [10_081, 32_000]
/** Ports already returned. A port stays free until its program starts, so it could otherwise be returned twice. */
const handedOut = new Set()

/**
 * Returns a port that is free on all `hosts`. It is not an ephemeral port, so the system does not assign it to another
 * program.
 */
export async function freePort(hosts = ['127.0.0.1']) {
  for (;;) {
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST))
    if (handedOut.has(port)) continue
    handedOut.add(port)
    const free = await Promise.all(hosts.map((host) => isFree(port, host)))
    if (!free.includes(false)) return port
  }
}

async function isFree(port, host) {
  const server = createServer()
  try {
    await once(server.listen(port, host), 'listening')
  } catch (error) {
    // Windows denies the ports that it has reserved.
    if (error.code === 'EADDRINUSE' || (error.code === 'EACCES' && process.platform === 'win32')) return false
    throw error
  }
  server.close()
  await once(server, 'close')
  return true
}
