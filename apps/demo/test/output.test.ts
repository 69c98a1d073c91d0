// Tests that the tour prints sentences with units as text, and unchanged fields as JSON.
import { expect, it } from 'vitest'
import { jsonPrinter, type TourEvent, textPrinter } from '../src/output.ts'

it.each<[Omit<TourEvent, 'chapter'>, string]>([
  [{ what: 'one ring', instances: 1 }, 'one ring (1 instance).'],
  [{ what: 'eve has left', lastAfterMs: 553 }, 'eve has left after 553 ms.'],
  [{ what: 'dan is dead', firstAfterMs: 0, lastAfterMs: 2340 }, 'dan is dead after 2.3 s (the first after 0 ms).'],
  [{ what: 'dan is suspect', accuser: 'bob' }, 'dan is suspect, as reported by bob.'],
  [{ what: 'dan is suspect', accuser: undefined }, 'dan is suspect.'],
  [{ what: 'one ring', afterMs: 12.4, instances: 5, hash: 'ab' }, 'one ring (5 instances; hash ab) after 12 ms.'],
  [{ what: 'a ring', instances: 'ada', wrong: 'bob is missing' }, 'a ring (ada), which is wrong: bob is missing.'],
  [{ what: 'all members agree', agreed: true }, 'all members agree.'],
])('prints %j as a sentence', (event, sentence) => {
  const lines: string[] = []
  textPrinter((line) => lines.push(line), false).event({ chapter: 'any', ...event })
  expect(lines).toEqual([`  ${sentence}`])
})

it('keeps field names and raw numbers in JSON', () => {
  const lines: string[] = []
  jsonPrinter((line) => lines.push(line)).event({ chapter: 'return', what: 'eve has left', lastAfterMs: 2340 })
  expect(lines).toEqual(['{"chapter":"return","what":"eve has left","lastAfterMs":2340}'])
})
