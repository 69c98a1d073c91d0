// A join with many addresses contacts each once, with limited concurrency, and resolves names again between batches.
// The hosts are stubs that count calls.
import { describe, expect, it } from 'vitest'
import { MemberlistError } from '../src/errors.ts'
import { joinSeeds } from '../src/seeds/join-seeds.ts'
import { JOIN_CONCURRENCY, MAX_JOIN_BATCH } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const pods = (count: number, from = 0) => Array.from({ length: count }, (_, index) => `10.0.0.${from + index}`)

function counting(addresses: (lookup: number) => readonly string[], reaches = (_address: string) => true) {
  const log: string[] = []
  let lookups = 0
  let now = 0
  let most = 0
  const host = {
    defaultPort: 7946,
    resolver: {
      addresses: async () => {
        log.push('lookup')
        return addresses(++lookups)
      },
      services: async () => [],
    },
    resolved: () => {},
    contact: async (address: string) => {
      log.push(address)
      most = Math.max(most, ++now)
      await new Promise((resolve) => setImmediate(resolve))
      now--
      return reaches(address)
        ? ({ address, ok: true, confirmed: true } as const)
        : ({ address, ok: false, reason: 'refused' } as const)
    },
  }
  return { host, log, most: () => most }
}

const seed = 'dns+members.internal:7946'
const lookupPlaces = (log: readonly string[]) => log.flatMap((what, place) => (what === 'lookup' ? [place] : []))

describe('a join over many addresses', () => {
  it('contacts 250 addresses in batches of at most 100, resolving names before each batch', async () => {
    const { host, log, most } = counting(() => pods(250))
    const result = await joinSeeds([seed], host, undefined)
    expect(lookupPlaces(log)).toEqual([0, 1 + MAX_JOIN_BATCH, 2 + 2 * MAX_JOIN_BATCH])
    expect(new Set(log).size).toBe(251)
    expect(log.length).toBe(253)
    expect(result.reachedCount).toBe(250)
    expect(most()).toBe(JOIN_CONCURRENCY)
  })

  it('skips known members after the first contacts, except the oldest and one of unknown age', async () => {
    const { host, log } = counting(() => pods(14))
    const addresses = pods(14).map((ip) => `${ip}:7946`)
    const startsMs = [...Array(JOIN_CONCURRENCY).fill(9), 5, 3, 4, undefined, undefined, 9]
    const introduced: string[] = []
    const known = {
      maySkip: () => true,
      introduce: (address: string) => void introduced.push(address),
      ping: async () => {},
      startedAtMs: (address: string) => startsMs[addresses.indexOf(address)],
    }
    await joinSeeds([seed], { ...host, known }, undefined)
    expect(log.slice(1 + JOIN_CONCURRENCY)).toEqual([addresses[9], addresses[11]])
    expect(introduced).toEqual(addresses.slice(JOIN_CONCURRENCY))
  })

  it('frees the slot of a silent address once, after 250 ms', async () => {
    const world = new World()
    const dialsAtMs: number[] = []
    const contact = () => new Promise<never>(() => dialsAtMs.push(world.now))
    const silent = { timers: world.system(), isSilent: () => true, areEnough: () => true }
    await world.finish(joinSeeds([seed], { ...counting(() => pods(32)).host, contact, silent }, undefined))
    expect(dialsAtMs).toEqual([0, 250, 500, 750].flatMap((atMs) => Array(JOIN_CONCURRENCY).fill(atMs)))
    expect(world.now).toBe(750 + 1500)
  })

  it('looks names up once when all addresses fit one batch', async () => {
    const { host, log } = counting(() => pods(100))
    await joinSeeds([seed], host, undefined)
    expect(lookupPlaces(log)).toEqual([0])
  })

  it('tries addresses of later lookups, and keeps earlier ones when a lookup fails', async () => {
    const { host, log } = counting((lookup) => {
      if (lookup === 2) throw new Error('SERVFAIL')
      return lookup === 1 ? pods(240) : pods(5, 250)
    })
    const result = await joinSeeds([seed], host, undefined)
    expect(result.reachedCount).toBe(245)
    expect(log).toContain('10.0.0.254:7946')
  })

  it('does not delay one seed while another is being resolved', async () => {
    const { host } = counting(() => pods(1))
    let answer = (_addresses: string[]) => {}
    const slow = new Promise<string[]>((resolve) => {
      answer = resolve
    })
    const { addresses } = host.resolver
    host.resolver.addresses = ((name: string) => (name === 'slow' ? slow : addresses())) as typeof addresses
    const contacted: string[] = []
    const { contact } = host
    host.contact = (address) => {
      contacted.push(address)
      answer(['10.1.0.0'])
      return contact(address)
    }
    await joinSeeds(['slow', 'quick'], host, undefined)
    expect(contacted).toEqual(['10.0.0.0:7946', '10.1.0.0:7946'])
  })

  it('resolves with partial results when it is aborted, and contacts no more addresses', async () => {
    const { host } = counting(() => pods(250))
    const off = new AbortController()
    let asked = 0
    const { contact } = host
    host.contact = async (address) => {
      if (++asked === 30) off.abort()
      if (off.signal.aborted) throw new MemberlistError('ABORTED', 'called off')
      return contact(address)
    }
    const result = await joinSeeds([seed], host, off.signal)
    expect(asked).toBe(30)
    expect(result).toMatchObject({ joinedCount: 1, seeds: [{ ok: true }] })
    expect(result.reachedCount).toBeGreaterThan(0)
    expect(result.reachedCount).toBeLessThan(30)
  })

  it('counts an address shared by two seeds once', async () => {
    const { host } = counting(
      () => pods(3),
      (address) => address !== '10.0.0.2:7946',
    )
    const result = await joinSeeds([seed, '10.0.0.0', '10.0.0.2'], host, undefined)
    expect(result).toMatchObject({ joinedCount: 2, reachedCount: 2 })
    expect(result.seeds[2]).toMatchObject({ ok: false, reason: expect.stringContaining('refused') })
  })

  it('reports a reason for each seed when it times out before any is joined', async () => {
    const { host } = counting(() => {
      throw Object.assign(new Error('no such name'), { code: 'ENOTFOUND' })
    })
    const off = new AbortController()
    const { contact } = host
    host.contact = async (address) => {
      if (address !== '10.0.0.2:7946') return contact(address)
      off.abort()
      throw new MemberlistError('ABORTED', 'called off')
    }
    const refused = {
      ...host,
      contact: async (address: string) =>
        ({ ...(await host.contact(address)), ok: false, reason: `${address} refused` }) as const,
    }
    const { seeds } = await joinSeeds(['10.0.0.1', 'nowhere', '10.0.0.2'], refused, off.signal)
    expect(seeds.map((each) => !each.ok && each.reason)).toEqual([
      '10.0.0.1: 10.0.0.1:7946 refused',
      expect.stringContaining('the name nowhere cannot be resolved'),
      expect.stringContaining('open its port for TCP'),
    ])
  })

  it.each([
    ['::1:7001', 'if 7001 is its port, write [::1]:7001'],
    ['fd00::a:17946', 'if 17946 is its port, write [fd00::a]:17946'],
  ])('suggests the bracketed form with a port for %s', async (text, hint) => {
    const { host } = counting(
      () => [],
      () => false,
    )
    expect((await joinSeeds([text], host, undefined)).seeds).toEqual([
      expect.objectContaining({ seed: text, ok: false, reason: expect.stringContaining(hint) }),
    ])
  })
})
