// Goal: the flags say who may join, and an empty value never does. Method: `-config.check`, which opens no socket.
import { expect, it } from 'vitest'
import { parseConfig } from '../src/config.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')
const NETWORK = '-memberlist.allowed-cidr=10.0.0.0/8'

type Case = [flags: string[], environment?: Record<string, string>]
const check = (...[flags, environment]: Case) =>
  parseConfig(['-config.check', '-memberlist.join=10.0.0.1', ...flags], environment)

it.each<Case>([[[]], [[NETWORK]], [[NETWORK], { HEARSAY_MEMBERLIST_CLUSTER_LABEL: '' }]])(
  'a seed beyond loopback is refused with the flags of both remedies: %j %j',
  (flags, environment) => {
    const message = expect.stringMatching(/encryption-key-file.*-memberlist.allowed-cidr.*-memberlist.cluster-label/)
    expect(check(flags, environment)).toEqual({ kind: 'invalid', problems: [{ flag: '-memberlist.join', message }] })
  },
)

it.each<Case>([
  [[], { HEARSAY_MEMBERLIST_ENCRYPTION_KEY: KEY }],
  [[NETWORK, '-memberlist.cluster-label=']],
  [['-profile=mimir']],
])('it is accepted with %j %j', (flags, environment) => {
  expect(check(flags, environment).kind).toBe('check')
})

it.each<Case>([
  [[], { HEARSAY_MEMBERLIST_ENCRYPTION_KEY: '' }],
  [['-memberlist.encryption-key=']],
  [['-memberlist.allowed-cidr=', '-memberlist.cluster-label=prod']],
])('an empty value is refused: %j %j', (flags, environment) => {
  expect(check(flags, environment)).toMatchObject({ problems: [{ message: expect.stringContaining('is empty') }] })
})
