/** Lists the network interfaces without throwing. */

/**
 * Calls `os.networkInterfaces`, which is an argument because this package also works outside Node.js. Returns
 * `fallback` if the call fails, as it does without a free file descriptor, and in a sandbox without netlink sockets.
 */
export function listInterfaces<Table>(networkInterfaces: () => Table, fallback: Table): Table {
  try {
    return networkInterfaces()
  } catch {
    return fallback
  }
}

/** Replaces `localhost` with its IPv4 address, because members exchange IP addresses. Returns other values as is. */
export const withLoopbackIp = <T>(address: T): T | string =>
  typeof address === 'string' && address.toLowerCase() === 'localhost' ? '127.0.0.1' : address
