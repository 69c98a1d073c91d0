// Starts the Redis servers of a benchmark.

import { installServers, startServer } from '../messaging/servers.mjs'

/** Adds the servers to `started`, whose owner stops them, and resolves with their addresses, joined by commas. */
export async function startRedis(count, started) {
  installServers(['redis-server'])
  const addresses = []
  while (addresses.length < count) {
    started.push(await startServer('redis-server'))
    addresses.push(started.at(-1).address)
  }
  return addresses.join()
}
