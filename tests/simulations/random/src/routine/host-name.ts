/** A default member name contains the host name, which would make a seed run differently on each machine. */
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'

/** Replaces `os.hostname` for the synchronous part of a call. */
export function withFixedHostName<T>(call: () => T): T {
  const { hostname } = os
  os.hostname = () => 'host'
  syncBuiltinESMExports()
  try {
    return call()
  } finally {
    os.hostname = hostname
    syncBuiltinESMExports()
  }
}
