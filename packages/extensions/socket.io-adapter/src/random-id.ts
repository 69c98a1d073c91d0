import { randomBytes } from 'node:crypto'

/** An id that is unique in the cluster. It is short, because each event carries one under connection state recovery. */
export const randomId = (): string => randomBytes(9).toString('base64url')
