/**
 * dskit's ring operations. They are duplicated because this package imports only types from `@hearsay/ring`; the type
 * keeps them equal.
 */
import type { operations } from '@hearsay/ring'

export const operationMasks: typeof operations = {
  write: 0x001e0001,
  'write-no-extend': 0x00000001,
  read: 0x001c0007,
  reporting: 0x0000ffff,
}
