// Goal: an instance with a random id replaces the entries of its earlier processes, and no others. Method: one case for
// each condition, with a stand-in for membership.
import { describe, expect, it, vi } from 'vitest'
import { type InstanceInit, InstanceState } from '../src/instances/instance-desc.ts'
import { type ClusterView, withOrigin, withRandomId } from '../src/instances/marks.ts'
import { Predecessors } from '../src/lifecycler/predecessors.ts'
import type { JoinOptions } from '../src/options/ring-options.ts'
import { randomTokens } from '../src/tokens/tokens.ts'
import { I, ring } from './rings.ts'
import { VirtualStore, VirtualSystem } from './virtual-store.ts'

const NOW = 1_000_000
const [ME, OLD, OLDER] = ['web-00000003', 'web-00000002', 'web-00000001']
const [HERE, THERE, APP] = ['10.0.0.1:7946', '10.0.0.2:7946', '10.0.0.1:80']
const TOKENS = [1, 2, 3, 4]
const flag = (name: string, address = HERE) => ({ versions: withRandomId(undefined, { name, address }) })
const dead = { address: HERE, isLive: false, isOurs: true }

interface Story {
  readonly id?: string
  readonly entry?: InstanceInit
  member?: ReturnType<ClusterView['member']>
  readonly saved?: readonly number[]
  readonly join?: JoinOptions
  /** Whether entries have only dskit's fields. */
  readonly isPlain?: boolean
  /** Whether the entry arrives after the first edit. */
  readonly isLate?: boolean
}

function setUp(story: Story) {
  const { id = OLD, saved = [], isPlain } = story
  const system = new VirtualSystem()
  const store = new VirtualStore(system)
  const watchers = new Set<(hasRingChanged: boolean) => void>()
  const cluster: ClusterView = {
    writesMarks: !isPlain,
    member: (name) => (name === ME ? { ...dead, isLive: true } : story.member),
    isRunElsewhere: () => story.member?.isLive === true,
    sharesAddress: () => story.member?.isLive === true,
    allowsPause: () => false,
    watchReaders: () => () => {},
    watch(_, watcher) {
      watchers.add(watcher)
      return () => watchers.delete(watcher)
    },
  }
  const options = { key: 'ring', store, system, instance: { id: ME, address: APP, ...(!isPlain && flag(ME)) } }
  const predecessors = new Predecessors(options, { tokens: 4, ...story.join }, cluster, Uint32Array.from(saved))
  if (story.isLate) predecessors.replaceIn(ring({}), true)
  store.ring = ring({ [id]: I(NOW - 10, 'ACTIVE', TOKENS, { ...(!isPlain && flag(id)), ...story.entry }) })
  const notify = (hasRingChanged: boolean) => {
    for (const watcher of watchers) watcher(hasRingChanged)
  }
  return { predecessors, store, system, watchers, notify }
}

function tokensAfter(story: Story) {
  const { predecessors, store } = setUp(story)
  return Object.fromEntries([...predecessors.replaceIn(store.ring, true)].map(([id, { tokens }]) => [id, [...tokens]]))
}

describe('an instance with a random id', () => {
  it.each<[string, Story]>([
    ['of an unknown member at its gossip address', {}],
    ['of a dead member at its gossip address', { member: dead }],
    ['of another host name at its gossip address', { id: 'db-00000001' }],
    ['with most of its saved tokens', { entry: flag(OLD, THERE), saved: [1, 2, 3, 9] }],
    ['that was there first, whatever its clock', { entry: { timestamp: NOW + 60 } }],
    [
      'that arrives late and is slightly ahead',
      { isLate: true, entry: { timestamp: NOW + 5, registeredTimestamp: NOW } },
    ],
    ['without marks, whose dead member had its address', { isPlain: true, member: dead }],
    ['without marks, which names its gossip address', { isPlain: true, entry: { addr: HERE } }],
  ])('replaces an entry %s', (_, story) => {
    expect(tokensAfter(story)).toEqual({ [ME]: TOKENS })
  })

  it.each<[string, Story]>([
    ['of a live member', { member: { ...dead, isLive: true } }],
    ['of a live member with its saved tokens', { member: { ...dead, isLive: true }, saved: TOKENS }],
    ['of another gossip address', { entry: { ...flag(OLD, THERE), addr: HERE } }],
    ['with a fixed id that looks random', { entry: { versions: new Map(), addr: HERE } }],
    ['with a heartbeat since its start', { isLate: true, entry: { timestamp: NOW + 6 } }],
    ['that registered since its start', { isLate: true, entry: { registeredTimestamp: NOW + 1 } }],
    ['without marks, of another host name', { isPlain: true, id: 'db-00000001', member: dead }],
    ['without marks or a random suffix', { isPlain: true, id: 'web', member: dead }],
    [
      'that hearsay has not flagged as random',
      {
        isPlain: true,
        member: dead,
        entry: { versions: withOrigin(undefined, { name: 'a', address: '10.0.0.1:7946' }) },
      },
    ],
    ['without marks, of a Go member', { isPlain: true, member: { ...dead, isOurs: false } }],
    ['without marks, of a member elsewhere', { isPlain: true, member: { ...dead, address: THERE } }],
    ['without marks, that has timed out elsewhere', { isPlain: true, entry: { addr: THERE, timestamp: NOW - 61 } }],
    ['with a heartbeat at its application address', { isPlain: true, entry: { addr: APP, timestamp: NOW - 60 } }],
  ])('leaves alone an entry %s', (_, story) => {
    expect(tokensAfter(story)).toEqual({ [story.id ?? OLD]: TOKENS })
  })

  it.each<[string, Story, object]>([
    ['only the application address is shared', { isPlain: true, entry: { addr: APP, timestamp: NOW - 61 } }, {}],
    ['it has a generator', { join: { generator: randomTokens(() => 0) } }, {}],
    ['it has saved others', { saved: [8, 9] }, { [ME]: [8, 9] }],
    ['only half of them are saved', { entry: flag(OLD, THERE), saved: [1, 2] }, { [ME]: [1, 2], [OLD]: TOKENS }],
  ])('inherits no tokens if %s', (_, story, expected) => {
    expect(tokensAfter(story)).toEqual(expected)
  })

  it.each([
    [[6, 7, 8, 9], InstanceState.ACTIVE],
    [[7, 8, 9], InstanceState.PENDING],
  ])('starts as ACTIVE only with a full set of saved tokens: %j', (saved, state) => {
    expect(setUp({ saved }).predecessors.replaceIn(ring({}), true).get(ME)?.state).toBe(state)
  })

  it("swaps its tokens for the latest predecessor's, and not again for an earlier one's", () => {
    const { predecessors, store } = setUp({ isLate: true, entry: { registeredTimestamp: NOW - 20 } })
    const older = [OLDER, I(NOW - 5, 'ACTIVE', [5], { ...flag(OLDER), registeredTimestamp: NOW - 30 })] as const
    const swapped = predecessors.replaceIn(store.ring.with([older, [ME, I(NOW, 'JOINING', [9], flag(ME))]]), false)
    const own = { state: InstanceState.JOINING, timestamp: NOW + 1, registeredTimestamp: NOW }
    expect([...swapped]).toMatchObject([[ME, { ...own, tokens: Uint32Array.from(TOKENS) }]])
    expect(predecessors.hasSwappedTokens).toBe(true)
    const again = predecessors.replaceIn(swapped.with([[OLDER, older[1].with({ timestamp: NOW })]]), false)
    expect([again.names(), [...again.get(ME)!.tokens], predecessors.hasSwappedTokens]).toEqual([[ME], TOKENS, false])
  })

  it('is notified once when a predecessor is declared dead', () => {
    const story = { member: { ...dead, isLive: true } }
    const { predecessors, notify } = setUp(story)
    const onFound = vi.fn()
    predecessors.watch(onFound)
    notify(true)
    expect(onFound).not.toHaveBeenCalled()
    story.member = dead
    notify(false)
    notify(false)
    expect(onFound).toHaveBeenCalledOnce()
  })

  it.each(['verdict', 'timeout', 'cancellation'])('waits for a member at its address until the %s', async (end) => {
    const story = { member: { ...dead, isLive: true } }
    const { predecessors, system, watchers, notify } = setUp(story)
    const [cancel, onDone] = [new AbortController(), vi.fn()]
    void predecessors.awaitVerdict(cancel.signal).then(onDone)
    notify(false)
    await system.advance(999)
    expect(onDone).not.toHaveBeenCalled()
    if (end === 'verdict') story.member = dead
    if (end === 'cancellation') cancel.abort()
    notify(false)
    await system.advance(end === 'timeout' ? 1 : 0)
    expect([onDone.mock.calls.length, watchers.size, system.armed]).toEqual([1, 0, 0])
  })
})
