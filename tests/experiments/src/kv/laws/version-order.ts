import type { StoreView } from '../observer.ts'
import { kvLaw } from './law.ts'

export const versionOrder = kvLaw(
  {
    name: 'version-order',
    law: 'Each change of a key raises its version in the store by one; a key that is new, or new again, begins with 1',
  },
  (_, check) => {
    // The changes of one input are reported together, each with the last version. `unreported` counts those to come.
    const versions = new Map<StoreView, Map<string, { readonly version: number; readonly unreported: number }>>()
    return {
      changed({ store, key, reading: { version } }) {
        const own = versions.get(store) ?? new Map()
        versions.set(store, own)
        const { version: before, unreported } = own.get(key) ?? { version: 0, unreported: 0 }
        check(
          unreported > 0 ? version === before : version > before || version === 1,
          store,
          () => `${key} was of version ${before}, and is of ${version}`,
        )
        own.set(key, { version, unreported: unreported > 0 ? unreported - 1 : Math.max(0, version - before - 1) })
      },
      end() {
        for (const [store, own] of versions)
          for (const [key, { version, unreported }] of own)
            check(unreported === 0, store, () => `${key} reached version ${version} by changes that were not reported`)
      },
    }
  },
)
