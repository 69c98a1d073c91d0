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

/** Replaces the name `localhost` with its IPv4 address, because members exchange IP addresses. */
export const withLoopbackIp = (address: string): string => (/^localhost$/i.test(address) ? '127.0.0.1' : address)
