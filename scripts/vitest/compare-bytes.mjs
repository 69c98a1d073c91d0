// Lets `toEqual` compare byte arrays natively. By default it visits every byte twice, as an element and as a property.

import { expect } from 'vitest'

expect.addEqualityTesters([
  (a, b) => (a instanceof Uint8Array && a.constructor === b?.constructor ? Buffer.compare(a, b) === 0 : undefined),
])
