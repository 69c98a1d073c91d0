// Ports for programs that have to know theirs before they start.

import { once } from 'node:events'
import { createServer } from 'node:net'

/** Systems give higher ports to connections, and to whoever asks for any. */
const [LOWEST, HIGHEST] = [10_000, 32_000]
/** A port stays free until its program starts, so a program that needs several could get the same one twice. */
const handedOut = new Set()

/** A port that is free on each of these addresses, and that no other program gets by chance before it is used. */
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
    if (error.code === 'EADDRINUSE') return false
    throw error
  }
  server.close()
  await once(server, 'close')
  return true
}
