/** Every listed input. */
import { bodyRows } from './bodies.ts'
import type { Case } from './case.ts'
import { claimRows } from './claims.ts'
import { type Kind, kinds } from './kinds.ts'
import { packetRows } from './packets.ts'
import { pushPullRows } from './push-pulls.ts'
import { scriptRows } from './scripts.ts'
import { streamRows } from './streams.ts'

/** All cases, sorted by kind. The sort is stable, so cases of one kind keep their listed order. */
export const rows: readonly Case[] = [
  ...packetRows,
  ...bodyRows,
  ...claimRows,
  ...streamRows,
  ...pushPullRows,
  ...scriptRows,
].sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind))

/** Kinds without an input, and why. */
export const unplayed: Partial<Readonly<Record<Kind, string>>> = {
  'push/pull that the application refuses':
    'no member here has a delegate that refuses push/pulls; `npm run interop -- differential` has them',
}
