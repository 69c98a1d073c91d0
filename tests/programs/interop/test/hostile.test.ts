// Goal: hearsay handles any input as memberlist v0.7.0 does, except for intentional differences. Method: each input
// goes to a real Go process and an identically configured hearsay member, and all observable effects are compared.
// Inputs that crash Go are sent only to hearsay.

import { readFileSync } from 'node:fs'
import { announcedSeed } from '@hearsay/test-kit/chance.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { DEFAULT_PACKETS, DEFAULT_STREAMS, describeProblem, describeSurprise, PAGE } from '../hostile/command.ts'
import { corpus, corpusGroups } from '../hostile/corpus.ts'
import { rows, unplayed } from '../hostile/rows/index.ts'
import { kinds } from '../hostile/rows/kinds.ts'
import { runCorpus } from '../hostile/run-corpus.ts'
import { runRows } from '../hostile/run-rows.ts'
import { verdictsPage } from '../hostile/table.ts'

const PACKETS = runs(DEFAULT_PACKETS, 400)
const STREAMS = runs(DEFAULT_STREAMS, 100)

describe('the listed malformed inputs', () => {
  it('cover every kind of wire format violation', () => {
    const played = new Set<string>([...rows.map(({ kind }) => kind), ...Object.keys(unplayed)])
    expect(kinds.length).toBeGreaterThanOrEqual(48 + 32 + 7)
    expect(kinds.filter((kind) => !played.has(kind))).toEqual([])
  })

  it('are handled by Go and hearsay as tests/measurements/malformed-input.md documents', async () => {
    const results = await runRows(rows)
    expect(results.filter(({ problem }) => problem !== undefined).map(describeProblem)).toEqual([])
    expect(verdictsPage(results)).toBe(readFileSync(PAGE, 'utf8'))
  })
})

describe('generated malformed inputs', () => {
  it('depend only on the seed', () => {
    const { group } = corpusGroups[0]!
    const first = (seed: number): string[] =>
      [...corpus(group, { seed, packets: 80, streams: 20 })].map(({ bytes }) => Buffer.from(bytes).toString('hex'))
    expect(first(1)).toEqual(first(1))
    expect(first(1)).not.toEqual(first(2))
  })

  it('are handled identically by Go and hearsay, except for the documented differences', async () => {
    const result = await runCorpus({ seed: announcedSeed(), packets: PACKETS, streams: STREAMS })
    expect(result.surprises.map(describeSurprise)).toEqual([])
    // Rejected garbage alone would prove little, so many inputs must have had an effect.
    expect(result.inputs).toBe(PACKETS + STREAMS)
    expect(result.effective).toBeGreaterThan(result.inputs / 5)
  })
})
