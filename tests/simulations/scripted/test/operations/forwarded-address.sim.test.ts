// Goal: a process whose forwarded address has passed to its successor stays a member until it leaves. Method: whole
// nodes with default names on virtual time.
import { expect, it } from 'vitest'
import { type Deploy, deploy } from './forwarded-address.ts'

it.each<Deploy>([
  { size: 2, transport: 'udp', overlapMs: 0 },
  { size: 3, transport: 'udp', overlapMs: 500 },
  { size: 3, transport: 'udp', overlapMs: 3000, startupMs: 2500 },
  { size: 5, transport: 'tcp', overlapMs: 500 },
  { size: 4, transport: 'udp', overlapMs: 30_000 },
  { size: 2, transport: 'tcp', overlapMs: 30_000 },
])('a deploy among $size members on $transport loses nothing in an overlap of $overlapMs ms', async (options) => {
  expect(await deploy(options)).toEqual({ lost: [], failures: [], deaths: [], keptEntry: true, warnings: [] })
})

it.each(['udp', 'tcp'] as const)('a rollback on %s keeps the successor until it leaves', async (transport) => {
  const result = await deploy({ size: 3, transport, overlapMs: 3000, rollbackMs: 15_000 })
  expect(result).toEqual({ lost: [], failures: [], deaths: [], keptEntry: true, warnings: [] })
})
