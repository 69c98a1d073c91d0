// Goal: with express-session on a replicated map, no touch undoes a logout, no read is stale, and no write is lost.
// Method: real processes under continuous visits, each request to a random one, with a ledger outside them.

import { isFull } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'
import { Servers } from '../src/sessions/servers.ts'
import { Visitors } from '../src/sessions/visitors.ts'

const NAMES = ['a', 'b', 'c']

it('keeps logins and logouts in memory through a deploy, a kill -9 and the replacement of that server', async () => {
  await using servers = new Servers({ hasFiles: false })
  const visitors = new Visitors(servers)
  for (const name of NAMES) await servers.start(name)
  await visitors.during(async () => {
    for (const name of isFull ? NAMES : ['a']) await servers.start(`${name}2`).then(() => servers.stop(name))
  })
  await visitors.during(() => servers.kill(isFull ? 'b2' : 'b'))
  await visitors.during(() => servers.start('d'))
  await visitors.readAll()
  expect([...visitors.violations, ...servers.errors]).toEqual([])
  expect(visitors.lateTouchCount).toBeGreaterThan(0)
}, 600_000)

it('keeps every acknowledged login and logout in sqliteFile() through a kill -9 of all servers', async () => {
  await using servers = new Servers({ hasFiles: true })
  const visitors = new Visitors(servers)
  for (const name of NAMES) await servers.start(name)
  await visitors.during(async () => {
    await servers.kill(...NAMES)
    await Promise.all(NAMES.map((name) => servers.start(name)))
  })
  await visitors.readAll()
  expect([...visitors.violations, ...servers.errors]).toEqual([])
}, 600_000)
