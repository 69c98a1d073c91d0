/** Logs users in, and then spreads their requests over the replicas in `ORIGINS`, without sticky routing. */
import assert from 'node:assert/strict'
import { Pool } from 'undici'
import { serveCalls } from '../quorum/load.ts'

/** No multiple of the number of replicas, so that each user visits all of them. */
const USER_COUNT = 250

const pools = process.env.ORIGINS!.split(',').map((origin) => new Pool(origin, { keepAliveTimeout: 600_000 }))
const cookies: string[] = []

async function get(path: string, turn: number): Promise<unknown> {
  const cookie = cookies[turn % USER_COUNT]
  const pool = pools[turn % pools.length]!
  const { statusCode, headers, body } = await pool.request({ method: 'GET', path, headers: { cookie } })
  await body.dump()
  assert.equal(statusCode, 200)
  return headers['set-cookie']
}

while (cookies.length < USER_COUNT) cookies.push(String(await get('/login', cookies.length)).split(';')[0]!)
serveCalls({ read: (turn) => get('/read', turn), change: (turn) => get('/change', turn) })
