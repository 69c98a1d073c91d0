import { isNewer } from './contracts.js'

export const items = new Map()

export function merge(item) {
  if (isNewer(item, items.get(item.key))) items.set(item.key, item)
}

export function* read(ranges) {
  for (const item of items.values()) if (ranges.includes(item.key)) yield item
}

export function drop(ranges) {
  for (const key of items.keys()) if (ranges.includes(key)) items.delete(key)
}
