// A standalone SeedJoiner rejects invalid options and lists them all in one error.
import { Memberlist } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { SeedJoiner } from '../src/index.ts'

const create = (options: object): SeedJoiner =>
  new SeedJoiner(new Memberlist({ name: 'a', transport: memoryNetwork().transport() }), options)

it.each([
  [{ joinTimeout: 5 }, 'joinTimeout: no such option; did you mean joinTimeoutMs?'],
  [{ join: '10.0.0.1:7946' }, 'join must be a list of seeds, such as ["10.0.0.1:7946"], not "10.0.0.1:7946"'],
  [{ joinRetry: { minBackoffMs: 9, maxBackoffMs: 5 } }, 'joinRetry.minBackoffMs must not be above maxBackoffMs, 5'],
  [
    { joinRetry: { minBackoffMs: 9, maxBackoffMs: 0 }, onFailure: 1 },
    'joinRetry.maxBackoffMs must be a number of milliseconds above 0, not 0; onFailure must be a function, not 1',
  ],
])('SeedJoiner rejects the invalid options %j', (options, message) => {
  expect(() => create(options)).toThrow(
    expect.objectContaining({ code: 'CONFIG_INVALID', message: `SeedJoiner: ${message}` }),
  )
})

it('SeedJoiner treats an undefined option as omitted', () => {
  expect(create({ join: undefined, logger: undefined }).joined).toBe(true)
})
