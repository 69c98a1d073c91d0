// Tests that pauses end when their signal aborts, and that many pauses on one signal cause no listener leak warning.
import { expect, it } from 'vitest'
import { nodeClock } from '../src/system.ts'
import { pause } from '../src/timers.ts'

it('many pauses on one signal all resolve when it aborts, without a listener leak warning', async () => {
  const warnings: Error[] = []
  const note = (warning: Error) => warnings.push(warning)
  process.on('warning', note)
  const stopped = new AbortController()
  const pauses = Array.from({ length: 20 }, () => pause(nodeClock, 60_000, stopped.signal))
  await pause(nodeClock, 1, stopped.signal)
  stopped.abort()
  await Promise.all([...pauses, pause(nodeClock, 60_000, stopped.signal)])
  process.off('warning', note)
  expect(warnings).toEqual([])
})
