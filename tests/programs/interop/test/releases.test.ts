// Goal: Go members and nodes of the release and of today form one cluster. Method: processes of each kind, over
// memberlist's and dskit's transports, write, send messages, rotate keys and replace each other. No Go member may log a
// warning, and no member may be suspected.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type DskitFlags, DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { afterAll, describe, expect, it } from 'vitest'
import { authorities, member } from '../src/certificates.ts'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import type { Version } from '../src/nodes/build.ts'
import { NodeProcess, type ProcessOptions } from '../src/nodes/node-process.ts'
import { type Party, Traffic } from '../src/traffic.ts'

const [ca] = await authorities()
const certificate = await member(ca)
afterAll(() => certificate[Symbol.dispose]())

const oldKey = Uint8Array.from({ length: 16 }, (_, index) => 3 * index + 1)
const newKey = Uint8Array.from({ length: 32 }, (_, index) => 5 * index + 2)
const hex = (key: Uint8Array): string => Buffer.from(key).toString('hex')
const MANY = runs(3000)
/**
 * dskit gossips its whole backlog in one packet, which overflows the queue of 1,024 messages of the other Go member,
 * with or without hearsay: ours send at most 255 in a round. What is dropped arrives only with a push/pull, which Go
 * starts every 30 s, perhaps with a peer that lacks it too.
 */
const repair = { timeoutMs: 4 * 30_000 }

type Ours = readonly [released: NodeProcess, today: NodeProcess, today: NodeProcess]

/** Starts a released node and two current ones, joined to a Go member. Use with `await using`. */
async function nodes(seed: string, options: ProcessOptions) {
  const joining = { ...options, join: [seed], requireJoin: true }
  const all: Ours = await Promise.all([
    NodeProcess.start('old-1', RELEASE, joining),
    NodeProcess.start('new-1', 'today', joining),
    NodeProcess.start('new-2', 'today', joining),
  ])
  return { all, [Symbol.asyncDispose]: async () => void (await Promise.all(all.map((node) => node.kill()))) }
}

/** Waits until each node has exactly these members alive. */
async function allAlive(ours: readonly NodeProcess[], ...names: readonly string[]): Promise<void> {
  for (const node of ours) {
    const alive = async () => (await node.states()).flatMap(({ name, status }) => (status === 'alive' ? [name] : []))
    await waitFor(`${node.name} sees ${names}`, async () => (await alive()).sort().join() === names.join())
  }
}

/** How many keys of a prefix a member of dskit has. */
const countIn = async (go: DskitPeer, prefix: string): Promise<number> =>
  (await go.pairs()).filter(({ key }) => key.startsWith(prefix)).length

/** Returns the suspicions and departures that the nodes observed. */
const doubts = (ours: readonly NodeProcess[]): string[] =>
  ours.flatMap(({ name: by, events }) =>
    events.flatMap(({ event, name }) => (/suspect|fail|leave|conflict/.test(event) ? [`${by}: ${event} ${name}`] : [])),
  )

/** Checks that a burst of changes from a current node reaches the other hearsay nodes. */
async function manyChanges([old, first, second]: Ours): Promise<void> {
  await first.write('many', 'by', 'new-1', MANY)
  for (const node of [second, old])
    await waitFor(`${node.name} has all`, async () => (await node.written('many', 'by', 'new-1')) === MANY)
}

/** Checks that bytes, structured data and requests reach every hearsay node, and that only bytes are sent to Go. */
async function messages([old, first, second]: Ours, go: string): Promise<void> {
  for (const to of [old, second]) {
    await first.send(to.name, Buffer.from('bytes'))
    await waitFor(`${to.name} has the bytes`, () => to.messages().includes('bytes'))
  }
  await old.send('new-1', Buffer.from('bytes'))
  await waitFor('new-1 has the bytes', () => first.messages().includes('bytes'))
  expect(await first.request('new-2', 'text')).toBe('text')
  expect([await first.request('old-1', 'text'), await old.request('new-1', 'text')]).toEqual(['text', 'text'])
  await first.sendData('new-2', 'text')
  await expect(first.request(go, 'text')).rejects.toThrow('NOT_SUPPORTED')
  await expect(first.sendData(go, 'text')).rejects.toThrow('NOT_SUPPORTED')
}

describe('a cluster of Go members, a released node and two current nodes', () => {
  it("works over memberlist's transport with a label, during a key rotation", async () => {
    const theirs = { label: 'prod', secretKeys: [oldKey] }
    await using go1 = await MemberlistPeer.start({ name: 'go-1', ...theirs })
    await using go2 = await MemberlistPeer.start({ name: 'go-2', ...theirs })
    await go2.join(go1.address)
    await using ours = await nodes(go1.address, { label: 'prod', encryptionKeys: [hex(oldKey)] })
    const [old, first, second] = ours.all
    await allAlive(ours.all, 'go-1', 'go-2', 'new-1', 'new-2', 'old-1')
    await manyChanges(ours.all)
    await messages(ours.all, 'go-2')

    const party = (name: string, each: NodeProcess | MemberlistPeer): Party => ({
      name,
      send: (to, payload) => each.send(to, payload, 'stream'),
      heard: () => each.messages(),
    })
    const parties = [party('go-1', go1), party('go-2', go2), ...ours.all.map((node) => party(node.name, node))]
    await using traffic = new Traffic(parties)
    for (const [change, key] of [
      ['add', newKey],
      ['use', newKey],
      ['remove', oldKey],
    ] as const) {
      const before = traffic.rounds
      for (const each of [go1, first, go2, old, second]) {
        await each.keyring(change, key)
        await sleep(100)
      }
      // Lets in-flight messages with the old key arrive before that key is removed.
      await waitFor('messages go on', () => traffic.rounds >= before + 3)
    }
    await traffic.stop()
    await traffic.arrived()
    expect(traffic.failures).toEqual([])
    expect(await first.request('new-2', 'text')).toBe('text')
    for (const go of [go1, go2]) {
      expect(go.complaints()).toEqual([])
      expect(await go.health()).toBe(0)
    }
    expect(doubts(ours.all)).toEqual([])
  })

  it("works over dskit's transport with a label, TLS and a ring", async () => {
    const flags: DskitFlags = {
      ...certificate.flags,
      'cluster-label': 'prod',
      'application-maps': true,
    }
    await using go1 = await DskitPeer.start('go-1', flags)
    await using go2 = await DskitPeer.start('go-2', flags)
    await go2.join(go1.address)
    const options = { profile: 'mimir', label: 'prod', tls: certificate.tls, allowForeignCodecs: true } as const
    await using ours = await nodes(go1.address, options)
    await allAlive(ours.all, 'go-1', 'go-2', 'new-1', 'new-2', 'old-1')
    await go1.takePart('ring', 'go-1', { zone: '', port: 9001, tokens: 64 })
    await go2.takePart('ring', 'go-2', { zone: '', port: 9002, tokens: 64 })
    await Promise.all(ours.all.map((node) => node.takePart('ring', node.name, 64)))
    const ringOf = async (each: DskitPeer | NodeProcess): Promise<string> =>
      Object.entries((await each.ring('ring')) ?? {})
        .map(([id, { state, tokens }]) => `${id} ${state} ${tokens}`)
        .sort()
        .join('\n')
    await waitFor('all have one ring of five', async () => {
      const [one, ...others] = await Promise.all([go1, go2, ...ours.all].map(ringOf))
      return one!.split('ACTIVE').length === 6 && others.every((other) => other === one)
    })
    await messages(ours.all, 'go-2')
    for (const go of [go1, go2]) expect(go.complaints()).toEqual([])
    expect(doubts(ours.all)).toEqual([])
    await manyChanges(ours.all)
    for (const go of [go1, go2]) await waitFor('Go has all', async () => (await countIn(go, 'many')) === MANY, repair)
  })

  it('discards cached state about a member when another version takes over its name and address', async () => {
    // Probes are effectively off, so that no member is declared dead before its replacement starts.
    const tuning = { probe: { intervalMs: 600_000 } }
    const options = { profile: 'mimir', allowForeignCodecs: true, tuning } as const
    await using first = await NodeProcess.start('new-1', 'today', options)
    const seeds = [first.address]
    await using second = await NodeProcess.start('new-2', 'today', { ...options, join: seeds })
    const bindPort = await freePort()
    const go = async () => {
      const peer = await DskitPeer.start('same', { 'application-maps': true, 'bind-port': bindPort })
      await peer.join(first.address)
      return peer
    }
    const node = (version: Version) => () => NodeProcess.start('same', version, { ...options, bindPort, join: seeds })
    for (const [round, start] of [go, node('today'), go, node(RELEASE), node('today'), node(RELEASE)].entries()) {
      await using same = await start()
      const isHearsay = same instanceof NodeProcess
      await allAlive([first, second], 'new-1', 'new-2', 'same')
      for (const each of [first, second]) {
        const answered = (): Promise<boolean> =>
          each.request('same', 'text').then(
            () => true,
            (error: Error) => {
              if (!error.message.includes('NOT_SUPPORTED')) throw error
              return false
            },
          )
        // A member caches for ten seconds that a peer does not support requests.
        await waitFor(
          `requests are ${isHearsay ? 'answered' : 'refused'}`,
          async () => (await answered()) === isHearsay,
          {
            timeoutMs: 4000,
          },
        )
        const key = `${each.name}-${round}-`
        await each.write(key, 'by', each.name, 50)
        await waitFor(`it has what ${each.name} wrote`, async () =>
          same instanceof DskitPeer
            ? (await countIn(same, key)) === 50
            : (await same.written(key, 'by', each.name)) === 50,
        )
      }
    }
    expect(doubts([first, second])).toEqual([])
  })
})

it.each([RELEASE])(
  'three nodes of %s with data directories and a ring are upgraded one after the other, and back, without a loss',
  async (release) => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-upgrade-'))
    const names = ['a', 'b', 'c']
    const running = new Map<string, NodeProcess>()
    const start = async (name: string, version: Version): Promise<void> => {
      const seeds = [...running.values()].filter((node) => node.name !== name).map(({ address }) => address)
      const bindPort = Number(running.get(name)?.address.split(':')[1] ?? 0)
      const node = await NodeProcess.start(name, version, { dataDir: join(folder, name), bindPort, join: seeds })
      running.set(name, node)
      await node.takePart('ring', name, 64)
    }
    let written = 0
    const write = async (by: NodeProcess): Promise<void> => by.write(`round-${written++}-`, 'by', 'somebody', 100)
    const view = async (node: NodeProcess) => {
      const counts = Array.from({ length: written }, (_, round) => node.written(`round-${round}-`, 'by', 'somebody'))
      const instances = Object.entries(await node.ring('ring')).sort(([one], [other]) => (one < other ? -1 : 1))
      return { counts: await Promise.all(counts), instances, owners: await node.owners('ring', 200) }
    }
    /**
     * Waits until all nodes have every value and the same ring of three. Resolves with that ring and with the owners of
     * some keys.
     */
    const agreed = async (): Promise<unknown> => {
      let views: Awaited<ReturnType<typeof view>>[] = []
      await waitFor(
        'all have everything',
        async () => {
          views = await Promise.all([...running.values()].map(view))
          const isWhole = ({ counts, instances }: (typeof views)[number]): boolean =>
            counts.every((count) => count === 100) &&
            instances.filter(([, { state }]) => state === 'ACTIVE').length === 3
          return views.every(isWhole) && new Set(views.map((each) => JSON.stringify(each))).size === 1
        },
        { view: () => views },
      )
      const { instances, owners } = views[0]!
      return { instances, owners }
    }
    try {
      for (const name of names) await start(name, release)
      const before = await agreed()
      for (const version of ['today', release] as const)
        for (const [index, name] of names.entries()) {
          const next = running.get(names[(index + 1) % 3]!)!
          const leaving = running.get(name)!
          await write(leaving)
          await leaving.leave()
          await leaving.kill()
          await write(next)
          await start(name, version)
          await write(running.get(name)!)
          expect(await agreed(), `after ${name} is of ${version}`).toEqual(before)
        }
      for (const node of running.values()) expect(node.complaints()).toEqual([])
    } finally {
      await Promise.all([...running.values()].map((node) => node.kill()))
      rmSync(folder, { recursive: true })
    }
  },
)
