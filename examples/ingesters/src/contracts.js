import { defineKey } from '@hearsay/kv'
import { defineRequest } from '@hearsay/messaging'
import { defineRing } from '@hearsay/ring'
import { z } from 'zod'

export const Samples = z.array(z.object({ series: z.string(), time: z.int(), value: z.number() }))
export const Limits = z.object({ shardSize: z.int().min(3).default(3), maxSamplesPerPush: z.int().default(1000) })

export const ingesters = defineRing('ingesters', { replicationFactor: 3, zoneAwareness: true })
export const limits = defineKey('limits', { value: Limits })
export const push = defineRequest('push', { body: Samples })
export const query = defineRequest('query', { body: z.string(), answer: Samples })
