// Tests the live page's HTML and the functions that produce its text. packages/operations/admin/browser tests its rendering.
import { describe, expect, it } from 'vitest'
import { timeline } from '../page/sentence.ts'
import { verdict } from '../page/verdict.ts'
import { memberJson } from '../src/api/members.ts'
import { type NodeJson, type TimelineJson, timelineJson } from '../src/overview/overview.ts'
import { member, setUp } from './fake-node.ts'

describe('the live page', () => {
  it('has no inline handler or style, and loads nothing from other servers', async () => {
    const { call, node } = setUp()
    node.memberList = [member('"><img src=x onerror=alert(1)>')]
    const response = await call('/')
    expect(response.headers.get('content-security-policy')).toMatch(/^default-src 'self'; base-uri 'none'/)
    const text = await response.text()
    expect(text).not.toMatch(/<img src=x|<style| style=| on\w+="|https?:\/\//)
    const assets = [...text.matchAll(/(?:src|href)="(assets\/[^"]+)"/g)].map((match) => match[1]!)
    expect([...new Set(assets)].sort()).toEqual(['assets/icon.svg', 'assets/page.css', 'assets/page.js'])
    for (const path of assets) expect((await call(`/${path}`)).status).toBe(200)
    const script = await (await call('/assets/page.js')).text()
    expect(script.replace('http://www.w3.org/2000/svg', '')).not.toMatch(/innerHTML|eval\(|https?:/)
  })

  it('has a table of members for browsers without scripts', async () => {
    const { call, node } = setUp()
    node.memberList = [member('<b>', { address: '[::1]:1', status: 'suspect' })]
    const text = await (await call('/')).text()
    expect(/<noscript>[\s\S]*<\/noscript>/.exec(text)![0]).toContain(
      '<td>&#60;b&#62;</td><td>[::1]:1</td><td>suspect</td>',
    )
  })
})

describe('the cluster status', () => {
  const node = { joined: true, seeds: [], healthScore: 0 } as unknown as NodeJson
  const members = (...states: readonly ('alive' | 'suspect' | 'dead' | 'left')[]) =>
    states.map((status, index) => memberJson(member(`n${index}`, { status })))

  const skew = { code: 'HEARSAY_CLOCK_SKEW', message: 'the clock of n1 is ahead' } as const
  const link = { code: 'HEARSAY_LINK_BROKEN', message: 'the link between n0 and n1 is broken' } as const
  const copies = { code: 'HEARSAY_RING_FEW_COPIES', message: 'the ring keeps 1 of the 3 copies' } as const
  const wait = { code: 'HEARSAY_RING_WAITING', message: 'the join waits for n1' } as const
  it.each([
    ['A ring needs attention', 'warn', members('alive', 'alive'), { problems: [copies] }],
    ['n2 is dead', 'bad', members('alive', 'alive', 'dead'), { problems: [wait] }],
    ['All 3 members are healthy', 'good', members('alive', 'alive', 'alive', 'left'), {}],
    ['Healthy, with no peers', 'calm', members('alive'), {}],
    ['n3 is suspected', 'warn', members('alive', 'alive', 'alive', 'suspect'), {}],
    ['n3 is dead', 'bad', members('alive', 'alive', 'alive', 'dead'), {}],
    ['n1 is dead', 'bad', members('alive', 'dead'), {}],
    ['2 of 6 members are unreachable', 'bad', members('alive', 'alive', 'alive', 'alive', 'dead', 'suspect'), {}],
    ['2 members are dead', 'bad', members('alive', 'alive', 'alive', 'alive', 'alive', 'dead', 'dead'), {}],
    ['This node is falling behind', 'warn', members('alive', 'alive'), { healthScore: 2 }],
    [
      'This node needs attention',
      'bad',
      members('alive', 'alive'),
      { problems: [{ code: 'HEARSAY_MEMBER_UNREACHABLE', message: 'set the address' }] },
    ],
    ['Clocks disagree', 'warn', members('alive', 'alive'), { problems: [skew] }],
    ['n2 is dead', 'bad', members('alive', 'alive', 'dead'), { problems: [skew] }],
    ['A link is broken', 'warn', members('alive', 'alive', 'alive'), { problems: [link] }],
    ['n4 is dead', 'bad', members('alive', 'alive', 'alive', 'alive', 'dead'), { problems: [link] }],
    ['Joining …', 'warn', members('alive'), { joined: false, seeds: [{ seed: 'a', outcome: 'pending' }] }],
    [
      'Could not join any seed',
      'bad',
      members('alive'),
      { joined: false, seeds: [{ seed: 'a', outcome: 'failed', reason: 'a does not answer' }] },
    ],
  ] as const)('has the headline: %s', (headline, tone, seen, facts) => {
    expect(verdict({ ...node, ...facts } as NodeJson, seen)).toMatchObject({ headline, tone })
  })

  it.each([
    ['suspect', {}],
    ['alive', { healthScore: 2 }],
    ['alive', { problems: [skew] }],
    ['alive', { problems: [link] }],
  ] as const)('reports a ring warning beside another one: %s, %o', (state, facts) => {
    const findings = [{ severity: 'warning', summary: 'The ring is old' }]
    const seen = members('alive', 'alive', 'alive', state)
    expect(verdict({ ...node, ...facts, findings } as unknown as NodeJson, seen).detail).toContain('The ring is old.')
  })

  it.each(['alive', 'dead'] as const)('reports clock skew while another member is %s', (state) => {
    const { detail } = verdict({ ...node, problems: [skew] } as NodeJson, members('alive', 'alive', state))
    expect(detail).toContain('The clock of n1 is ahead.')
  })

  // A dead member is reaped after 30 seconds, possibly before the page is opened.
  const happened = (...events: readonly (readonly [minutes: number, type: TimelineJson['type'], name: string])[]) =>
    events.map(([minutes, type, name], id) => ({
      id: String(id),
      type,
      at: new Date(minutes * 60_000).toISOString(),
      member: memberJson(member(name)),
      evidence: { source: 'gossip' } as const,
    }))
  it.each([
    ['n9 is missing', 'warn', happened([1, 'join', 'n9'], [2, 'fail', 'n9'], [3, 'reap', 'n9'])],
    ['2 of 4 members are unreachable', 'bad', happened([2, 'fail', 'n8'], [2, 'fail', 'n9'])],
    ['n9 is missing', 'warn', happened([1, 'fail', 'n8'], [2, 'join', 'n1'], [3, 'fail', 'n9'])],
    ['All 2 members are healthy', 'good', happened([2, 'fail', 'n1'], [3, 'join', 'n1'])],
    ['All 2 members are healthy', 'good', happened([2, 'fail', 'n9'], [3, 'join', 'n1'])],
    ['All 2 members are healthy', 'good', happened([1.95, 'join', 'n1'], [2, 'suspect', 'n9'], [2.5, 'fail', 'n9'])],
    ['n9 is missing', 'warn', happened([1, 'join', 'n1'], [2, 'fail', 'n9'])],
    ['All 2 members are healthy', 'good', happened([2, 'leave', 'n9'], [3, 'reap', 'n9'])],
    ['All 2 members are healthy', 'good', happened([2, 'fail', 'n9'], [2, 'leave', 'n9'], [3, 'reap', 'n9'])],
    ['n9 is missing', 'warn', happened([2, 'fail', 'n9'], [3, 'leave', 'n1'], [3, 'join', 'n1'])],
    ['n9 is missing', 'warn', happened([2, 'fail', 'n9'], [3, 'fail', 'n1'], [3, 'leave', 'n1'], [3, 'join', 'n1'])],
    [
      'All 2 members are healthy',
      'good',
      happened([2, 'fail', 'n9'], [3, 'join', 'n1'], [3, 'leave', 'n1'], [3, 'join', 'n1']),
    ],
    // A scale-down before and after a replacement, a crash loop, and a scale-down by the replacement.
    ['All 2 members are healthy', 'good', happened([2, 'fail', 'n9'], [3, 'leave', 'n8'], [3, 'join', 'n1'])],
    ['All 2 members are healthy', 'good', happened([2, 'fail', 'n9'], [3, 'join', 'n1'], [3.5, 'leave', 'n8'])],
    [
      'All 2 members are healthy',
      'good',
      happened([1, 'fail', 'n9'], [1, 'join', 'n8'], [2, 'fail', 'n8'], [2, 'join', 'n1']),
    ],
    ['All 2 members are healthy', 'good', happened([1, 'fail', 'n9'], [1, 'join', 'n8'], [3, 'leave', 'n8'])],
    ['All 2 members are healthy', 'good', happened([-58, 'fail', 'n9'])],
  ] as const)('after members have failed or left has the headline: %s', (headline, tone, events) => {
    expect(verdict(node, members('alive', 'alive'), events, 4 * 60_000)).toMatchObject({ headline, tone })
  })

  it('reports missing members instead of a new cluster when only one member is left', () => {
    const { headline, detail } = verdict(node, members('alive'), happened([2, 'fail', 'n8'], [2, 'fail', 'n9']), 0)
    expect(headline).toBe('2 of 3 members are unreachable')
    expect(detail).toMatch(/^n8 and n9 stopped answering .* a crash and a network partition look the same/)
  })

  const isolated = { problems: [{ code: 'HEARSAY_MEMBER_ISOLATED', message: 'check the network' }] }
  const lost = happened([2, 'fail', 'n9'], [2.5, 'reap', 'n9'])
  it.each([
    ['n9 is missing', 8, members('alive'), lost, {}],
    ['n9 is missing', 8, members('alive'), lost, isolated],
    ['n9 is missing', 2.6, members('alive', 'alive'), lost, {}],
    ['This node is falling behind', 8, members('alive', 'alive'), lost, {}],
    ['Healthy, with no peers', 70, members('alive'), lost, {}],
    ['No other member is reachable', 70, members('alive'), lost, isolated],
    ['Healthy, with no peers', 8, members('alive'), happened([2, 'suspect', 'n9'], [2, 'leave', 'n9']), {}],
    ['Probes have failed recently', 8, members('alive', 'alive'), happened([2, 'fail', 'n1'], [7.9, 'join', 'n1']), {}],
    [
      'Probes have failed recently',
      2,
      members('alive', 'alive'),
      happened([2, 'suspect', 'n1'], [2, 'alive', 'n1']),
      {},
    ],
  ])('with a raised health score has the headline: %s (case %#)', (headline, minutes, seen, events, facts) => {
    expect(verdict({ ...node, healthScore: 3, ...facts } as NodeJson, seen, events, minutes * 60_000).headline).toBe(
      headline,
    )
  })

  it.each(['error', 'warning'])('names a missing member beside a ring %s', (severity) => {
    const findings = [{ severity, summary: 'The ring is too small', remedy: 'Add an instance.' }]
    expect(verdict({ ...node, findings } as unknown as NodeJson, members('alive'), lost, 0).detail).toContain('n9')
  })

  it('keeps counting the far side of a partition while its members are reaped', () => {
    const events = happened([2, 'fail', 'n3'], [2, 'fail', 'n4'], [2, 'fail', 'n5'])
    for (const listed of [6, 5, 4, 3]) {
      const seen = members('alive', 'alive', 'alive', 'dead', 'dead', 'dead').slice(0, listed)
      expect(verdict(node, seen, events, 3 * 60_000).headline).toBe('3 of 6 members are unreachable')
    }
  })

  it('names a missing member beside a dead one', () => {
    const seen = members('dead', 'alive', 'alive', 'alive', 'alive', 'alive')
    expect(verdict(node, seen, happened([2, 'fail', 'n9']), 3 * 60_000).detail).toContain('Still missing: n9.')
  })

  const claims = happened([1, 'conflict', 'n1'], [2, 'conflict', 'n1']).map((each) => ({ ...each, claimedBy: 'h:2' }))
  it.each([
    ['n1 has a name conflict', 2.5, members('alive', 'alive')],
    ['All 2 members are healthy', 3.5, members('alive', 'alive')],
    ['All 2 members are healthy', 2.5, members('alive', 'left', 'alive')],
    ['All 2 members are healthy', 2.5, members('alive', 'alive').map((each) => ({ ...each, port: 2 }))],
  ])('after a name conflict has the headline: %s (case %#)', (headline, minutes, seen) => {
    expect(verdict(node, seen, claims, minutes * 60_000).headline).toBe(headline)
  })

  it('reports a name conflict beside a failure', () => {
    const { detail } = verdict(node, members('alive', 'alive', 'dead'), claims, 2.5 * 60_000)
    expect(detail).toContain('a second process at h:2 claimed the name n1')
  })
})

describe('the timeline', () => {
  const event = (id: number, fields: Partial<TimelineJson>): TimelineJson => ({
    id: String(id),
    type: 'suspect',
    at: new Date(1_700_000_000_000 + id * 1000).toISOString(),
    member: memberJson(member(`n${id}`)),
    evidence: { source: 'gossip' },
    ...fields,
  })

  it('shows which members reported and confirmed a suspicion, and its duration, newest first', () => {
    const probe = { durationMs: 1000, relays: ['b', 'c'], nackCount: 2, triedStream: true }
    const entries = timeline([
      event(1, { evidence: { source: 'probe', accuser: 'a', probe } }),
      event(2, { type: 'alive', member: memberJson(member('n1')) }),
      event(3, {
        type: 'fail',
        evidence: { source: 'suspicion-timeout', accuser: 'a', confirmedBy: ['b', 'c'], suspectedForMs: 4200 },
      }),
      event(4, { type: 'reap', evidence: { source: 'self' } }),
    ])
    expect(entries.map(({ members, what, why }) => [...members, what, why])).toEqual([
      ['n4', 'was removed from the list', ''],
      ['n3', 'is dead', 'accused by a; confirmed by b and c; suspected for 4.2 s; suspicion not refuted in time'],
      ['n1', 'refuted the suspicion', 'learned through gossip'],
      [
        'n1',
        'is suspected',
        "accused by a; no ack within 1.0 s, directly or through b and c; detected by this node's probe",
      ],
    ])
  })

  type Step = readonly [seconds: number, type: TimelineJson['type'], host: number, incarnation: number]
  const life = (...steps: readonly Step[]) =>
    steps.map(([seconds, type, host, incarnation], id) =>
      event(id, {
        type,
        at: new Date(seconds * 1000).toISOString(),
        member: memberJson(member('n', { address: `10.0.0.${host}:1`, incarnation })),
      }),
    )
  const replaced = 'was replaced by a new process'
  it.each([
    ['a leave', life([1, 'leave', 1, 5]), ['left']],
    ['a leave and a restart at the same address', life([1, 'leave', 1, 5], [2, 'join', 1, 6]), ['left', 'joined']],
    ['a leave and a restart at a new address', life([1, 'leave', 1, 5], [2, 'join', 2, 90]), ['left', 'joined']],
    ['a leave and a restart of a Go member', life([1, 'leave', 1, 1], [2, 'join', 2, 1]), ['left', 'joined']],
    [
      'a short run, a leave and a restart at a new address',
      life([1, 'join', 1, 5], [1.5, 'leave', 1, 5], [2, 'join', 2, 6]),
      ['joined', 'left', 'joined'],
    ],
    ['a takeover', life([1, 'leave', 1, 87], [2, 'join', 2, 90]), [replaced, 'joined']],
    [
      'a takeover of a suspect',
      life([1, 'suspect', 1, 5], [2, 'leave', 1, 87], [3, 'join', 2, 90]),
      ['is suspected', replaced, 'joined'],
    ],
    [
      'a takeover of a dead member',
      life([1, 'fail', 1, 5], [2, 'join', 1, 87], [2, 'leave', 1, 87], [3, 'join', 2, 90]),
      ['is dead', replaced, 'joined'],
    ],
    [
      'a refutation and a later takeover',
      life([1, 'suspect', 1, 5], [2, 'alive', 1, 6], [9, 'leave', 1, 87], [10, 'join', 2, 90]),
      ['is suspected', 'refuted the suspicion', replaced, 'joined'],
    ],
  ])('describes %s', (_, events, expected) => {
    expect(
      timeline(events)
        .map(({ what }) => what)
        .reverse(),
    ).toEqual(expected)
  })

  /** The incarnation of a hearsay member that started this many seconds after the suspicion below. */
  const started = (seconds: number): number => (Date.UTC(2026, 0, 1) - Date.UTC(2020, 0, 1)) / 1000 + seconds
  it.each([
    ['a restart at the same address', started(-5000), started(-1), replaced],
    ['a restart of a young process', started(-5), started(0), replaced],
    ['a refutation by a young process', started(-2), started(-1), 'refuted the suspicion'],
    ['the last of several refutations', started(-5000), started(-4990), 'refuted the suspicion'],
    ['the last of several refutations by a Go member', 1, 5, 'refuted the suspicion'],
  ])('describes %s', (_, before, after, what) => {
    const step = (id: number, type: TimelineJson['type'], incarnation: number) =>
      timelineJson(
        String(id),
        event(id, { type, at: '2026-01-01T00:00:00Z', member: memberJson(member('n', { incarnation })) }),
      )
    expect(timeline([step(1, 'suspect', before), step(2, 'alive', after)])[0]!.what).toBe(what)
  })

  it.each([
    [1, 'has a name conflict'],
    [4, 'have name conflicts'],
  ])('names each of %i members once when its event repeats', (count, what) => {
    const events = Array.from({ length: 9 }, (_, id) =>
      event(id, { type: 'conflict', member: memberJson(member(`n${id % count}`)) }),
    )
    expect(timeline(events)).toMatchObject([{ what, members: ['n0', 'n1', 'n2', 'n3'].slice(0, count) }])
  })

  it('combines many similar events into one entry', () => {
    const entries = timeline(Array.from({ length: 30 }, (_, id) => event(id, { type: 'join' })))
    expect(entries).toHaveLength(1)
    expect(entries[0]).toMatchObject({ what: 'joined', members: { length: 30 } })
  })
})
