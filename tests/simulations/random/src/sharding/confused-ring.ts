/**
 * A ring whose lookups are incorrect for a while after each change, differently on each member. Safety must not depend
 * on consistent views.
 */
import type { Ring } from '@hearsay/node'
import type { HostSystem } from '@hearsay/simulator'

const MAX_CONFUSION_MS = 400
/** Number of consecutive incorrect views. */
const VIEWS = 3

export function confusedRing(ring: Ring, system: HostSystem): Ring {
  let offset = 0
  const owner = ({ token }: { readonly token: number }): unknown => ring.owner({ token: (token + offset) % 2 ** 32 })
  async function* changes(options: { readonly signal: AbortSignal }): AsyncGenerator<unknown> {
    for await (const change of ring.changes(options)) {
      for (let view = 0; view < VIEWS; view++) {
        offset = Math.floor(system.random() * 2 ** 32)
        yield change
        await new Promise<void>((resolve) => system.arm((system.random() * MAX_CONFUSION_MS) / VIEWS, resolve))
      }
      offset = 0
      yield change
    }
  }
  return overriding(ring, { owner, changes })
}

/** An object with some of its methods replaced. */
export const overriding = <T extends object>(object: T, methods: Readonly<Record<string, unknown>>): T =>
  new Proxy(object, {
    get(target, property) {
      const value: unknown = Object.hasOwn(methods, property)
        ? methods[property as string]
        : Reflect.get(target, property)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
