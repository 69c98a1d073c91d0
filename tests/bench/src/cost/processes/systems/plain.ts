/** A `Map` without replication, as the lower bound for memory. */
import type { Open, Value } from './system.ts'

export const open: Open = async () => {
  const map = new Map<string, Value>()
  return {
    address: 'none',
    write: (key, value) => void map.set(key, value),
    read: (key) => map.get(key),
    delete: (key) => map.delete(key),
    isComplete: (count) => map.size >= count,
  }
}
