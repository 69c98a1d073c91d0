import { defineRequest, defineRing } from '@hearsay/node'

export const store = defineRing('store', { replicationFactor: 3 })
export const put = defineRequest('put') // takes an item: { key, value, version, id }
export const get = defineRequest('get') // takes a key, and responds with its item or null

/** Orders the items of one key. The random `id` decides between concurrent writes. */
export const isNewer = (a, b) => !b || a.version > b.version || (a.version === b.version && a.id > b.id)
