// The pool keeps one client per address while its server is in the ring and healthy. The tests run on virtual time.
import { asUnixMs } from '@hearsay/kv'
import { describe, expect, it } from 'vitest'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { ClientPool, type ClientPoolOptions, ringAddresses } from '../src/requests/client-pool.ts'
import { settle, VirtualSystem } from './virtual-store.ts'

interface Client {
  readonly address: string
  readonly number: number
}

function poolOf(options: Partial<ClientPoolOptions<Client>> = {}) {
  const system = new VirtualSystem()
  const closed: string[] = []
  let made = 0
  const pool = new ClientPool<Client>({
    create: async (address) => ({ address, number: ++made }),
    close: ({ address, number }) => closed.push(`${address}#${number}`),
    checkIntervalMs: 10_000,
    system,
    ...options,
  })
  return { pool, system, closed }
}

describe('ClientPool', () => {
  it('creates one client for a hundred concurrent calls', async () => {
    const { pool } = poolOf()
    const clients = await Promise.all(Array.from({ length: 100 }, () => pool.get('a:1')))
    expect(new Set(clients).size).toBe(1)
    expect(await pool.get({ address: 'a:1' })).toBe(clients[0])
    expect([pool.size, pool.addresses()]).toEqual([1, ['a:1']])
  })

  it('closes the client of a removed address at the next check', async () => {
    let listed: string[] | Error = ['a', 'b']
    const addresses = (): string[] => {
      if (listed instanceof Error) throw listed
      return listed
    }
    const { pool, system, closed } = poolOf({ addresses })
    await Promise.all([pool.get('a'), pool.get('b')])
    await system.advance(10_000)
    listed = new Error('not known')
    await system.advance(10_000)
    expect(closed).toEqual([])
    listed = ['b']
    await system.advance(10_000)
    expect([closed, pool.addresses()]).toEqual([['a#1'], ['b']])
  })

  it('keeps a client for the grace period after its server became unhealthy', async () => {
    const unwell = new Set(['a'])
    const checkHealth = ({ address }: Client): void => {
      if (unwell.has(address)) throw new Error('not serving')
    }
    const { pool, system, closed } = poolOf({ checkHealth, gracePeriodMs: 60_000 })
    await Promise.all([pool.get('a'), pool.get('b')])
    await system.advance(60_000)
    unwell.clear()
    await system.advance(10_000)
    unwell.add('a')
    await system.advance(69_999)
    expect(closed).toEqual([])
    await system.advance(1)
    expect([closed, pool.addresses()]).toEqual([['a#1'], ['b']])
    expect((await pool.get('a')).number).toBe(3)
  })

  it('limits the duration and concurrency of health checks', async () => {
    let asked = 0
    let most = 0
    const checkHealth = (_: Client, signal: AbortSignal): Promise<void> => {
      most = Math.max(most, ++asked)
      signal.addEventListener('abort', () => asked--)
      return new Promise(() => {})
    }
    const { pool, system } = poolOf({ checkHealth, maxConcurrentChecks: 2 })
    await Promise.all(['a', 'b', 'c', 'd'].map((address) => pool.get(address)))
    await system.advance(11_000)
    expect([pool.size, most]).toEqual([2, 2])
    await system.advance(1000)
    expect(pool.size).toBe(0)
  })

  it('retries creating a client after the first attempt failed', async () => {
    let fails = true
    const create = (address: string): Client => {
      if (fails) throw new Error('refused')
      return { address, number: 1 }
    }
    const { pool } = poolOf({ create })
    await expect(pool.get('a')).rejects.toThrow('refused')
    fails = false
    expect((await pool.get('a')).address).toBe('a')
  })

  it('removes a single client on request, and all clients on close', async () => {
    const { pool, system, closed } = poolOf()
    const [a, b] = await Promise.all([pool.get('a'), pool.get('b')])
    pool.remove('a')
    const other = await pool.get('a')
    await pool.removeClient(a)
    expect(await pool.get('a')).toBe(other)
    await pool.removeClient(b)
    await settle()
    expect(closed).toEqual(['a#1', 'b#2'])
    await pool.close()
    expect([closed.length, pool.size, system.armed]).toEqual([3, 0, 0])
    await expect(pool.get('a')).rejects.toMatchObject({ code: 'CLOSED' })
  })

  it('lists all invalid options in one error', () => {
    const wrong = {
      create: 'x',
      checkIntervalMs: Number.NaN,
      healthTimeoutMs: 0,
      gracePeriodMs: -1,
      maxConcurrentChecks: 0,
    }
    const make = () => new ClientPool({ ...wrong, closes: 1 } as never)
    expect(make).toThrow(expect.objectContaining({ code: 'OPTION_INVALID' }))
    for (const name of [...Object.keys(wrong), 'closes']) expect(make).toThrow(new RegExp(`(^|; )${name}: `))
  })

  it('ringAddresses returns the addresses of instances with a recent heartbeat, in any state', () => {
    const entry = (addr: string, timestamp: number, state = 0) => new InstanceDesc({ addr, timestamp, state })
    const view = (entries: Record<string, InstanceDesc>) =>
      new RingView(RingDesc.of(Object.entries(entries)), asUnixMs(100_000))
    const rings = [
      view({ a: entry('x', 100), b: entry('y', 99, 1), c: entry('z', 1) }),
      view({ d: entry('x', 100) }),
      view({}),
    ]
    expect([...ringAddresses(...rings)]).toEqual(['x', 'y'])
  })
})
