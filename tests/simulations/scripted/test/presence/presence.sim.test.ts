// Goal: every member sees the entries of exactly the live members. Method: whole nodes with default options on virtual
// time.
import { Memberlist } from '@hearsay/membership'
import type { Presence, PresenceDiff } from '@hearsay/node'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { nightlyOnly, runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const room = ({ node }: Member) => node.presence('room')
const line = (key: string, member: string, meta: unknown) => `${key}@${member}${meta === undefined ? '' : `=${meta}`}`
const lines = (presence: Presence) =>
  Array.from(presence.list())
    .flatMap(([key, entries]) => entries.map(({ member, meta }) => line(key, member, meta)))
    .sort()
const seen = (member: Member) => lines(room(member))
const statusOf = ({ node }: Member, name: string) => node.members().find((member) => member.name === name)?.status

/** The joins and leaves that follow the initial state. */
function changes(member: Member): string[] {
  const heard: string[] = []
  const diffs = room(member).watch()
  void diffs.next().then(async () => {
    for await (const { joins, leaves } of diffs) {
      for (const { key, member, meta } of leaves) heard.push(`-${line(key, member, meta)}`)
      for (const { key, member, meta } of joins) heard.push(`+${line(key, member, meta)}`)
    }
  })
  return heard
}

const ALL = ['ann@a', 'bob@b', 'cy@c']

async function trio(seed = 1, options = {}) {
  const cluster = new Cluster(seed)
  const a = await cluster.start('a', undefined, options)
  const b = await cluster.start('b', a, options)
  const c = await cluster.start('c', a, options)
  const [ann, bob, cy] = [room(a).track('ann'), room(b).track('bob'), room(c).track('cy')]
  await cluster.wait(5000)
  expect([a, b, c].map(seen)).toEqual([ALL, ALL, ALL])
  return { cluster, a, b, c, ann, bob, cy }
}

/** Starts a member alone and lets the seed join it, so that a test can observe what `createNode` would wait for. */
async function joinLater(cluster: Cluster, name: string, seed: Member): Promise<Member> {
  const member = await cluster.start(name)
  await cluster.finish(seed.node.join([member.node.address]))
  return member
}

describe('the first event on a new member', () => {
  async function busyTrio(count: number) {
    const members = await trio()
    const { cluster, a, b, c } = members
    for (let user = 3; user < count; user++) room([a, b, c][user % 3]!).track(`user-${user}`)
    await cluster.wait(1000)
    return members
  }
  const firstJoins = async (member: Member) => (await room(member).watch().next()).value.joins as PresenceDiff['joins']

  it('lists all 20,000 users of three members', async () => {
    const { cluster, a } = await busyTrio(20_000)
    const fresh = await cluster.finish(cluster.spawn('fresh', a), 2000)
    const joins = await firstJoins(fresh)
    expect([joins.length, fresh.warnings]).toEqual([20_000, []])
  })

  it('lists the users of the other members if one member never responds', async () => {
    const { cluster, a, c } = await busyTrio(6000)
    c.process.pause(600_000)
    const fresh = await cluster.finish(cluster.spawn('fresh', a), 3100)
    expect(await firstJoins(fresh)).toHaveLength(4000)
  })

  it.each(['waits 5 s at most', 'can be aborted'])(
    'announce() %s if a member stalls partway through sending its entries',
    async (how) => {
      const { cluster, a, c } = await busyTrio(30_000)
      const fresh = await joinLater(cluster, 'fresh', a)
      const abort = new AbortController()
      const announced = fresh.node.announce({ signal: abort.signal }).catch(({ code }) => code)
      await cluster.until(() => room(fresh).has('user-20000'), 2000)
      c.process.pause(600_000)
      await cluster.wait(1000)
      if (how === 'can be aborted') {
        abort.abort()
        expect(await cluster.finish(announced, 1)).toBe('ABORTED')
      } else {
        expect(await cluster.finish(announced, 5000)).toMatchObject({ missed: [] })
        expect(['user-29997', 'user-29998', 'user-29999'].map(room(fresh).has)).toEqual([true, true, false])
      }
    },
  )
})

describe('replication', () => {
  it('delivers a track, an update and an untrack within milliseconds, and counts no requests', async () => {
    const { cluster, a, b } = await trio()
    const heard = changes(b)
    const handle = room(a).track('dee', 1)
    await cluster.wait(10)
    handle.update(2)
    await cluster.wait(10)
    handle.untrack()
    await cluster.wait(10)
    expect(heard).toEqual(['+dee@a=1', '-dee@a=1', '+dee@a=2', '-dee@a=2'])
    for (const { node } of [a, b])
      expect(node.metrics().messaging).toMatchObject({ requestsSent: 0, requestsReceived: 0 })
  })

  it.each(['mimir', 'serf', 'alertmanager'])('works under the profile %s', async (profile) => {
    const { a, b, c } = await trio(1, { profile })
    expect([a, b, c].flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it('adds and removes 100,000 entries on a late joiner, at most 1,024 per turn of the event loop', async () => {
    const cluster = new Cluster()
    const a = await cluster.start('a')
    const handles = Array.from({ length: 100_000 }, (_, index) => room(a).track(`user-${index}`, index))
    const b = await joinLater(cluster, 'b', a)
    const presence = room(b)
    let [size, largestStep] = [presence.size, presence.size]
    const reaches = (wanted: number) => () => {
      largestStep = Math.max(largestStep, Math.abs(presence.size - size))
      size = presence.size
      return size === wanted
    }
    await cluster.until(() => presence.size > 10_000 || reaches(-1)(), 5000)
    // Changes entries during the snapshot, both before and after its current position.
    for (const index of [0, 99_999]) handles[index]!.untrack()
    for (const index of [1, 99_998]) handles[index]!.update('new')
    for (const key of ['x', 'y']) room(a).track(key)
    await cluster.until(reaches(100_000), 5000)
    await cluster.wait(100)
    expect(seen(b).join()).toBe(seen(a).join())
    a.process.crash()
    await cluster.until(reaches(0), 60_000)
    expect(largestStep).toBe(1024)
  })

  it('sends a snapshot to a member that has fallen behind the log', async () => {
    const { cluster, a, b, ann } = await trio()
    const heard = changes(b)
    ann.untrack()
    const handle = room(a).track('dee')
    for (let count = 1; count <= 140_000; count++) handle.update(count)
    await cluster.wait(100)
    expect(heard.sort()).toEqual(['+dee@a=140000', '-ann@a'])
  })

  it('rarely tries to connect to a memberlist-only member, such as a Go program', async () => {
    const cluster = new Cluster()
    const a = await cluster.start('a', undefined, { kvTraffic: false })
    const warnings: unknown[] = []
    const warn = (message: string) => void warnings.push(message)
    const { options } = cluster.hosts.add('10.0.1.1:7946').spawn()
    const plain = new Memberlist({ name: 'go', ...options, logger: warningLogger(warn) })
    plain.on('message', (message) => warnings.push(message))
    await cluster.finish(plain.start().then(() => plain.join([a.node.address])))
    for (let count = 0; count < 300; count++) {
      room(a).track(`user-${count}`)
      await cluster.wait(1000)
    }
    expect([a.warnings, warnings, a.node.metrics().messaging.failures]).toEqual([
      [],
      [],
      new Map([['NOT_SUPPORTED', 1]]),
    ])
  })

  it('warns when a live member cannot be connected', async () => {
    const cluster = new Cluster()
    const a = await cluster.start('a', undefined, { kvTraffic: false })
    const b = await cluster.start('b', undefined, { kvTraffic: false })
    const refuse = () => Promise.reject(new Error('refused'))
    const { transport } = b.process.options
    const dial = transport.dial.bind(transport)
    a.process.options.transport.dial = refuse
    // Only the push/pull of the join gets a connection.
    transport.dial = (...args) => {
      transport.dial = refuse
      return dial(...args)
    }
    await cluster.finish(b.node.join([a.node.address]))
    room(a).track('ann')
    await cluster.wait(120_000)
    expect(a.warnings).toContain('HEARSAY_PRESENCE_NOT_REPLICATED')
  })
})

describe('the presence entries of a member', () => {
  it('are removed when it is killed', async () => {
    const { cluster, a, b } = await trio()
    const heard = changes(a)
    b.process.crash()
    await cluster.until(() => statusOf(a, 'b') === 'dead', 30_000)
    await cluster.wait(10)
    expect(heard).toEqual(['-bob@b'])
  })

  it('are not reported as unfinished work when it leaves while a receiver is paused', async () => {
    const { cluster, a, b } = await trio(1, { kvTraffic: false })
    b.process.pause(60_000)
    room(a).track('late')
    await cluster.wait(10)
    await cluster.finish(a.node.leave({ timeoutMs: 2000 }))
    expect(a.warnings).not.toContain('HEARSAY_LEAVE_CUT_SHORT')
  })

  it('are removed when it leaves, without leaking a timer', async () => {
    const { cluster, a, b, c } = await trio()
    room(b).track('late')
    await cluster.finish(b.node.leave())
    await cluster.wait(500)
    expect([seen(a), seen(b), seen(c)]).toEqual([['ann@a', 'cy@c'], [], ['ann@a', 'cy@c']])
    expect([b.warnings, b.process.resources().timers]).toEqual([[], 0])
  })

  it.each([
    [true, true, 2000],
    [false, true, 2000],
    // Without the store, no connection reveals the restart.
    [false, false, 20_000],
  ])(
    'are removed when it restarts before it is declared dead (tracks again: %s, store: %s)',
    async (tracks, kvTraffic, withinMs) => {
      const { cluster, a, b, c } = await trio(1, { kvTraffic })
      const deaths: string[] = []
      a.node.on('member', ({ type }) => type === 'fail' && deaths.push(type))
      b.process.crash()
      const next = await cluster.start('b', a, { kvTraffic })
      if (tracks) room(next).track('bea')
      await cluster.wait(withinMs)
      const expected = ['ann@a', ...(tracks ? ['bea@b'] : []), 'cy@c']
      expect([seen(a), seen(next), seen(c), deaths]).toEqual([expected, expected, expected, []])
    },
  )

  it.each([12_000, 90_000, ...nightlyOnly(600_000)])(
    'are removed during a pause of %i ms, and restored afterwards',
    async (pauseMs) => {
      const { cluster, a, b, c, ann } = await trio(pauseMs)
      const [heardByA, heardByB] = [changes(a), changes(b)]
      b.process.pause(pauseMs)
      await cluster.wait(pauseMs - 1)
      expect(heardByA).toEqual(['-bob@b'])
      ann.untrack()
      await cluster.until(() => statusOf(a, 'b') === 'alive' && statusOf(c, 'b') === 'alive', 60_000)
      await cluster.wait(1000)
      expect([a, b, c].map(seen)).toEqual(Array(3).fill(['bob@b', 'cy@c']))
      // The death was one-sided: b has kept the entries of the others, and receives only the real change.
      expect([heardByA, heardByB]).toEqual([['-bob@b', '-ann@a', '+bob@b'], ['-ann@a']])
    },
  )

  it.each([8000, 90_000])(
    'are restored immediately on the only member that had declared it dead, for %i ms',
    async (pauseMs) => {
      const cluster = new Cluster()
      // Without the store, only presence opens connections.
      const a = await cluster.start('a', undefined, { kvTraffic: false })
      const b = await cluster.start('b', a, { kvTraffic: false })
      room(b).track('bob')
      await cluster.wait(1000)
      b.process.pause(pauseMs)
      await cluster.until(() => statusOf(a, 'b') === 'dead', 8000)
      expect(seen(a)).toEqual([])
      await cluster.until(() => statusOf(a, 'b') === 'alive', 200_000)
      await cluster.wait(50)
      expect(seen(a)).toEqual(['bob@b'])
    },
  )

  it('that arrive before its alive message become visible as soon as it is listed as alive', async () => {
    const { cluster, a, b, c } = await trio()
    // Delays gossip to c, but not its connections.
    for (const from of [a.node.address, b.node.address, '10.0.0.4:7946'])
      cluster.network.link(from, c.node.address, { reorder: 1, reorderByMs: 200 })
    const d = await joinLater(cluster, 'd', a)
    room(d).track('dee')
    await cluster.wait(10)
    expect([statusOf(c, 'd'), room(c).has('dee')]).toEqual([undefined, false])
    await cluster.until(() => statusOf(c, 'd') === 'alive', 5000)
    await cluster.wait(50)
    expect(room(c).has('dee')).toBe(true)
  })

  it('reach a receiver whose restart went undetected', async () => {
    const cluster = new Cluster()
    const a = await cluster.start('a', undefined, { kvTraffic: false })
    const b = await cluster.start('b', a, { kvTraffic: false })
    room(a).track('ann')
    await cluster.wait(1000)
    b.process.crash()
    const next = await cluster.start('b', a, { kvTraffic: false })
    await cluster.wait(12_000)
    expect(seen(next)).toEqual(['ann@a'])
  })

  it('are removed on both sides of a partition, and restored with their changes after it heals', async () => {
    const { cluster, a, b, c, ann, bob } = await trio()
    for (const { node } of [a, c]) cluster.network.cut(node.address, b.node.address, 'both')
    await cluster.wait(30_000)
    expect([seen(a), seen(b)]).toEqual([['ann@a', 'cy@c'], ['bob@b']])
    ann.untrack()
    bob.update(2)
    cluster.network.heal()
    await cluster.wait(60_000)
    expect([a, b, c].map(seen)).toEqual(Array(3).fill(['bob@b=2', 'cy@c']))
  })

  it('stay when its connections are dropped silently', async () => {
    const { cluster, a, b, bob } = await trio()
    const heard = changes(a)
    b.process.dropConnections()
    bob.update(2)
    await cluster.wait(60_000)
    expect(heard).toEqual(['-bob@b', '+bob@b=2'])
  })
})

/** Folds the diffs of a reader that is sometimes slow, and records each flag that contradicts the result. */
function fold(cluster: Cluster, member: Member, random: () => number, mistakes: string[]): () => string[] {
  const state = new Map<string, string[]>()
  const apply = ({ joins, leaves }: PresenceDiff) => {
    const before = new Set(state.keys())
    for (const { key, member, meta } of leaves) {
      const entries = state.get(key) ?? []
      const at = entries.indexOf(line(key, member, meta))
      if (at < 0) mistakes.push(`leave of the unknown ${line(key, member, meta)}`)
      entries.splice(at, 1)
      if (entries.length === 0) state.delete(key)
    }
    for (const { key, member, meta } of joins) state.set(key, [...(state.get(key) ?? []), line(key, member, meta)])
    const flagged = [joins.filter(({ isFirst }) => isFirst), leaves.filter(({ isLast }) => isLast)].map((each) =>
      each.map(({ key }) => key).sort(),
    )
    const expected = [
      [...state.keys()].filter((key) => !before.has(key)).sort(),
      [...before].filter((key) => !state.has(key)).sort(),
    ]
    if (JSON.stringify(flagged) !== JSON.stringify(expected)) mistakes.push(JSON.stringify({ flagged, expected }))
  }
  void (async () => {
    for await (const diff of room(member).watch()) {
      apply(diff)
      if (random() < 0.3) await new Promise<void>((resolve) => cluster.world.schedule(3000 * random(), resolve))
    }
  })()
  return () => Array.from(state.values()).flat().sort()
}

const SEEDS = Array.from({ length: runs(10, 3) }, (_, index) => index + 1)

it.each(SEEDS)(
  'presence converges after random faults, and applying the diffs reproduces the list (seed %i)',
  async (seed) => {
    const cluster = new Cluster(seed)
    const random = cluster.world.random('faults')
    const below = (count: number) => Math.floor(random() * count)
    const mistakes: string[] = []
    const members: (Member & {
      folded: () => string[]
      tracked: { key: string; meta: number; handle: ReturnType<Presence['track']> }[]
    })[] = []
    const start = async (index: number) => {
      const join = members.filter((_, other) => other !== index).map(({ node }) => node.address)
      const member = await cluster.finish(
        cluster.spawn(`m${index}`, undefined, { join, kvTraffic: seed % 3 !== 0 }),
        300_000,
      )
      members[index] = { ...member, folded: fold(cluster, member, random, mistakes), tracked: [] }
    }
    for (let index = 0; index < 5; index++) await start(index)
    for (let step = 0; step < 400; step++) {
      const index = below(5)
      const member = members[index]!
      const { tracked, process, node } = member
      const choice = below(100)
      if (process.state === 'paused') await cluster.wait(100)
      else if (choice < 42) {
        const [key, meta] = [`user-${below(25)}`, below(3)]
        tracked.push({ key, meta, handle: room(member).track(key, meta) })
      } else if (choice < 72) tracked.splice(below(tracked.length), 1)[0]?.handle.untrack()
      else if (choice < 88) {
        const entry = tracked[below(tracked.length)]
        if (entry) entry.meta = below(3)
        entry?.handle.update(entry.meta)
      } else if (choice < 90) process.pause(random() < 0.2 ? 80_000 : below(20_000))
      else if (choice < 92) process.dropConnections()
      else if (choice < 94)
        cluster.network.cut(node.address, members[below(5)]!.node.address, random() < 0.5 ? 'one' : 'both')
      else if (choice < 95) for (const other of members) cluster.network.cut(node.address, other.node.address, 'both')
      else if (choice < 97) cluster.network.heal()
      else {
        if (choice === 97) await cluster.finish(node.leave({ timeoutMs: 5000 }))
        process.crash()
        await cluster.wait(random() < 0.5 ? 0 : below(20_000))
        await start(index)
      }
      await cluster.wait(random() < 0.5 ? 3 * random() : below(2000))
    }
    cluster.network.heal()
    const isWhole = () =>
      members.every(
        ({ node, process }) =>
          process.state === 'running' && node.members().filter(({ status }) => status === 'alive').length === 5,
      )
    await cluster.until(isWhole, 900_000)
    await cluster.wait(60_000)
    const expected = members
      .flatMap(({ node, tracked }) => tracked.map(({ key, meta }) => line(key, node.name, meta)))
      .sort()
    for (const member of members) expect([seen(member), member.folded()]).toEqual([expected, expected])
    expect(mistakes).toEqual([])
  },
)
