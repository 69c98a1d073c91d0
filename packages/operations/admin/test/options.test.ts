// Tests that invalid options are all reported at once, by name and without their values.
import { expect, it } from 'vitest'
import { createAdmin } from '../src/admin.ts'

it('createAdmin refuses invalid and unknown options', () => {
  const wrong = {
    apiTokn: 's3cret',
    apiToken: 5,
    authorize: true,
    allowedHosts: 'a.example',
    readyRequiresJoin: 'no',
    whyNotReady: 'never',
    config: {},
    maxBodyBytes: -1,
    logger: {},
    system: {},
  }
  const make = () => createAdmin(() => undefined, wrong as never)
  expect(make).toThrow(expect.objectContaining({ name: 'AdminOptionsError', code: 'OPTION_INVALID' }))
  for (const name of Object.keys(wrong)) expect(make).toThrow(new RegExp(`(^|; )${name}: `))
  expect(make).not.toThrow(/s3cret/)
})

it('createAdmin accepts an option that is undefined', () => {
  expect(() => createAdmin(() => undefined, { apiToken: 't', authorize: undefined })).not.toThrow()
})

it.each([undefined, {}, { apiToken: undefined }, { apiToken: '' }, { apiToken: ' ' }, { apiToken: 's3cret\nmore' }])(
  'createAdmin refuses %j, which has no usable token',
  (options) => {
    expect(() => createAdmin(() => undefined, options as never)).toThrow(
      expect.objectContaining({ code: 'OPTION_INVALID', message: expect.stringMatching(/^apiToken: /) }),
    )
  },
)
