// Tests that the frame fits any terminal and shows the correct state, and that the partitionable transport behaves like
// any other.
import { stripVTControlCharacters } from 'node:util'
import { memoryNetwork } from '@hearsay/transport'
import { transportContract } from '@hearsay/transport/contract'
import { describe, expect, it } from 'vitest'
import { cuttable } from '../src/cuttable-transport.ts'
import { EventLog } from '../src/event-log.ts'
import type { ShownMember } from '../src/member-state.ts'
import { frame } from '../src/terminal.ts'

const member = (name: string, fields: Partial<ShownMember> = {}): ShownMember => ({
  name,
  condition: 'running',
  address: '127.0.0.1:1',
  side: 0,
  values: new Map([['colour', 'magenta']]),
  page: undefined,
  statuses: new Map(),
  ...fields,
})
const crowd = Array.from({ length: 26 }, (_, index) => member(`n${index}`, { side: 1 + (index % 2) }))
const lines = Array.from({ length: 100 }, (_, at) => ({ at: at * 1000, text: 'x'.repeat(at * 2) }))

describe('the terminal frame', () => {
  it.each([
    [80, 24, 5],
    [80, 24, 26],
    [120, 50, 26],
    [40, 12, 3],
    [20, 5, 26],
  ])('fits in %i × %i characters with %i members', (columns, rows, count) => {
    const scene = {
      members: crowd.slice(0, count),
      selected: 'n2',
      page: 'http://127.0.0.1:1/',
      lines,
      isAutomatic: true,
    }
    const drawn = frame(scene, { columns, rows, hasColours: true }).map(stripVTControlCharacters)
    for (const line of drawn) expect(line.length).toBeLessThanOrEqual(columns)
    if (rows >= 12) expect(drawn).toHaveLength(rows)
    expect(drawn.join('\n')).toContain('▸ n2')
  })

  it('shows a value and a log line from outside as text', () => {
    const members = [member('ada', { values: new Map([['colour', '\x1b[2J']]) })]
    const scene = { members, lines: [{ at: 0, text: 'a\nb' }], selected: 'ada', isAutomatic: false, page: undefined }
    const drawn = frame(scene, { columns: 80, rows: 24, hasColours: true }).join('\n')
    expect(drawn).toContain(String.raw`\u001b[2J`)
    expect(drawn).toContain(String.raw`a\u000ab`)
  })

  it('shows the status that each running member has for the others', () => {
    const members = [
      member('ada', { statuses: new Map([['bob', 'dead']]) }),
      member('bob', { condition: 'killed' }),
      member('cleo', {
        statuses: new Map([
          ['bob', 'suspect'],
          ['ada', 'alive'],
        ]),
      }),
    ]
    const scene = { members, selected: undefined, page: undefined, lines: [], isAutomatic: false }
    const rows = frame(scene, { columns: 80, rows: 24, hasColours: false })
    expect(rows.find((row) => row.includes('bob'))).toMatch(/killed\s+✕ ◐$/)
    expect(rows.find((row) => row.includes('ada'))).toMatch(/●$/)
    expect(rows.find((row) => row.includes('cleo'))).toMatch(/·$/)
  })
})

it('the event log records an expected state once, with the elapsed time', () => {
  let now = 0
  let isTrue = false
  const log = new EventLog(
    () => now,
    () => {},
  )
  log.expect('it is true', () => isTrue)
  log.expect('nothing new', () => true)
  log.check()
  now = 2300
  isTrue = true
  log.check()
  log.check()
  expect(log.lines.map(({ text }) => text)).toEqual(['it is true after 2.3 s'])
})

describe('the partitionable transport', () => {
  transportContract(
    async () => {
      const network = memoryNetwork()
      return { a: cuttable(network.transport()), b: cuttable(network.transport()), cleanup: async () => {} }
    },
    { describe, it },
  )
})
