/**
 * The invariants of whole nodes. Each check compares the nodes' view with the running processes, and returns the first
 * difference.
 */
import { SAFETY_INVARIANTS } from '../harness/write-ledger.ts'
import type { Operation } from './case.ts'
import type { Ledger } from './ledger.ts'
import { PUBLISHED_KEYS, type Service } from './service.ts'

export const laws = [
  'membership',
  'one-owner',
  'published-state',
  'store-spread',
  'stays-deleted',
  'delivery',
  'reachable',
  'released',
  'bounded',
  ...SAFETY_INVARIANTS,
  'no-exception',
  'determinism',
] as const

export type Law = (typeof laws)[number]

/**
 * The event that precedes a check. `recovery`: the wait after a violation. `shutdown`: the final idle period and leave.
 */
export type Trigger = Operation | 'recovery' | 'shutdown'

type Check = (services: readonly Service[], ledger: Ledger) => string | undefined

const RING_KEYS = Array.from({ length: 64 }, (_, index) => `job-${index}`)
const listed = (items: Iterable<string>): string => `[${[...items].sort().join(', ')}]`

/** Invariants that must hold whenever the cluster has had time to settle. */
export const settledLaws = {
  membership(services) {
    const expected = listed(services.map(({ node }) => node.name))
    for (const { node } of services) {
      const live = node.members().filter(({ status }) => status === 'alive' || status === 'suspect')
      const seen = listed(live.map(({ name }) => name))
      if (seen !== expected) return `${node.name} sees ${seen} while ${expected} run`
    }
    return undefined
  },

  'one-owner'(services) {
    for (const key of RING_KEYS) {
      const owners = services.filter(({ ring }) => ring.owns(key)).map(({ node }) => node.name)
      if (owners.length !== 1) return `${key} has the live owners ${listed(owners)}`
      for (const { node, ring } of services) {
        const named = ring.owner(key)?.instance.id
        if (named !== owners[0]) return `${node.name} routes ${key} to ${named}, but ${owners[0]} owns it`
      }
    }
    return undefined
  },

  'published-state'(services) {
    for (const key of PUBLISHED_KEYS) {
      const publishers = services.filter(({ publishedKeys }) => publishedKeys.includes(key))
      const expected = listed(publishers.map(({ node, id }) => `${node.name}=${id}`))
      for (const { node } of services) {
        const seen = listed(Array.from(node.published<number>(key), ([name, id]) => `${name}=${id}`))
        if (seen !== expected) return `${node.name} reads ${seen} under "${key}" instead of ${expected}`
      }
    }
    return undefined
  },

  'store-spread'(services, ledger) {
    for (const key of ledger.dueWrites())
      for (const service of services) if (service.read(key) !== key) return `${service.node.name} lacks ${key}`
    return undefined
  },

  'stays-deleted'(services, ledger) {
    for (const key of ledger.deleted)
      for (const service of services)
        if (service.read(key) !== undefined) return `${service.node.name} has ${key}, which was deleted`
    return undefined
  },

  delivery: (_, ledger) => ledger.takeDeliveryProblem(),
} as const satisfies Partial<Record<Law, Check>>
