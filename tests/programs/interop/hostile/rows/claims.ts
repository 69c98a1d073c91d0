/** Packet cases with alive, suspect and dead messages. */
import {
  ack,
  alive,
  cat,
  dead,
  hex,
  loopback,
  mapped,
  message,
  nack,
  nil,
  raw,
  suspect,
  text,
  uint,
  user,
  usualVersions,
} from '../bytes.ts'
import { NAME } from '../group.ts'
import { compound } from '../wrappers.ts'
import { type Case, packet } from './case.ts'

const LAST = 0xffff_ffff
const versions = (...values: number[]) => ({ Vsn: raw(Uint8Array.from(values)) })
const long = (length: number): string => 'n'.repeat(length)

const known = [alive('known', 5)]
const claims: readonly Case[] = [
  packet('user message in a packet', 'a user message of one byte', user('x')),
  packet(
    'range of protocol versions',
    'an alive with PMin 0, PMax 0, and PMin above PMax',
    [versions(0, 5, 2, 0, 0, 0), versions(1, 0, 2, 0, 0, 0), versions(3, 2, 2, 0, 0, 0)].map((each) =>
      alive('fresh', 1, each),
    ),
  ),
  packet(
    'range of protocol versions',
    'an alive with a PCur outside of its range',
    alive('fresh', 1, versions(1, 2, 5, 0, 0, 0)),
  ),
  packet('number of protocol versions', 'an alive with a Vsn of nil', alive('fresh', 1, { Vsn: nil }), {
    differs: 'missing-versions',
  }),
  ...[1, 2, 3, 4, 5].map((size) =>
    packet(
      'number of protocol versions',
      `an alive with a Vsn of ${size} bytes`,
      alive('fresh', 1, { Vsn: raw(usualVersions.subarray(0, size)) }),
      { differs: 'missing-versions' },
    ),
  ),
  packet(
    'number of protocol versions',
    'an alive with a Vsn of 7 bytes',
    alive('fresh', 1, versions(1, 5, 2, 0, 0, 0, 9)),
  ),
  packet(
    'number of protocol versions',
    'a known member, other versions',
    alive('known', 6, versions(1, 4, 2, 0, 0, 0)),
    {
      before: known,
      differs: 'version-updates',
    },
  ),
  packet(
    'address of a known member',
    'a known name at another address',
    alive('known', 6, { Addr: raw(hex('7f000002')) }),
    {
      before: known,
      differs: 'proven-conflicts',
    },
  ),
  packet('address of a known member', 'a known name at another port', alive('known', 6, { Port: uint(10) }), {
    before: known,
    differs: 'proven-conflicts',
  }),
  packet(
    'address of a known member',
    'a known name at the same address in 16 bytes',
    alive('known', 6, { Addr: raw(mapped(loopback)) }),
    {
      before: known,
      differs: 'address-forms',
    },
  ),
  packet(
    'address of a known member',
    'a name that has left, at another address',
    alive('known', 1, { Port: uint(10) }),
    {
      before: [...known, dead('known', 5, 'known')],
      differs: 'moves-after-leave',
    },
  ),
  packet(
    'address of a known member',
    'a name that is dead, at another address',
    alive('known', 9, { Port: uint(10) }),
    {
      before: [...known, dead('known', 5)],
      differs: 'proven-conflicts',
    },
  ),
  packet('address of a known member', 'the peer itself at another address', alive(NAME, 9), {
    differs: 'proven-conflicts',
  }),
  packet('address of a known member', 'the peer itself, newer', ({ self }) => alive(NAME, 9, { Port: uint(self) })),
  packet('address of a known member', 'the peer itself, as it is', ({ self }) => alive(NAME, 1, { Port: uint(self) })),
  packet('address of a known member', 'the peer itself, with other metadata', ({ self }) =>
    alive(NAME, 1, { Port: uint(self), Meta: raw('x') }),
  ),
  packet('length of an address', 'an alive without an address', [alive('fresh', 1, { Addr: nil })], {
    differs: 'field-limits',
  }),
  packet(
    'length of an address',
    'an alive with an address of 3 bytes',
    alive('fresh', 1, { Addr: raw(hex('7f0000')) }),
    {
      differs: 'field-limits',
    },
  ),
  packet(
    'length of an address',
    'an alive with an address of 16 bytes',
    alive('fresh', 1, { Addr: raw(cat(hex('20010db8'), new Uint8Array(11), [1])) }),
  ),
  packet('port 0', 'an alive with port 0', alive('fresh', 1, { Port: uint(0) })),
  packet(
    'names and metadata',
    'an alive with 512 bytes of metadata',
    alive('fresh', 1, { Meta: raw(new Uint8Array(512).fill(7)) }),
  ),
  packet(
    'names and metadata',
    'an alive with 513 bytes of metadata',
    alive('fresh', 1, { Meta: raw(new Uint8Array(513).fill(7)) }),
    {
      differs: 'field-limits',
    },
  ),
  packet('names and metadata', 'a name of 255 bytes', alive(long(255), 1)),
  packet('names and metadata', 'a name of 256 bytes', alive(long(256), 1), { differs: 'field-limits' }),
  packet(
    'names and metadata',
    'a name of 255 bytes that is not UTF-8',
    alive('', 1, { Node: raw(cat(text(long(254)), [0xff])) }),
  ),
  packet('names and metadata', 'an empty name', alive('', 1), { differs: 'field-limits' }),
  packet('names and metadata', 'a name that is not UTF-8', alive('', 1, { Node: raw(hex('ff80c0')) })),
  packet(
    'names and metadata',
    'a name with a slash, and one with a zero byte',
    compound([alive('a/b', 1), alive('a\0b', 1)]),
  ),
  packet('accusation of an unknown member', 'accusations of somebody unknown', [
    suspect('nobody', 1),
    dead('nobody', 1),
    dead('nobody', 1, 'nobody'),
  ]),
  packet('unknown sequence number', 'an ack and a nack with an unknown number', [
    ack(99),
    nack(99),
    message(2, {}),
    message(11, {}),
  ]),
]

const precedence: readonly Case[] = [
  packet('alive message', 'a new member with incarnation 0', alive('fresh', 0), { differs: 'incarnation-zero' }),
  packet(
    'alive message',
    'a known member with the same and with a lower incarnation',
    [alive('known', 5, { Meta: raw('x') }), alive('known', 4, { Meta: raw('x') })],
    { before: known },
  ),
  packet(
    'alive message',
    'a known member with a higher incarnation and other metadata',
    alive('known', 6, { Meta: raw('x') }),
    {
      before: known,
    },
  ),
  packet('alive message', 'metadata in place of none, by another form', alive('known', 6, { Meta: raw('') }), {
    before: known,
  }),
  packet(
    'suspect message',
    'a suspect with a lower, the same and a higher incarnation',
    [suspect('known', 4), suspect('known', 5), suspect('known', 6)],
    { before: known },
  ),
  packet('suspect message', 'a suspect with a higher incarnation than known', suspect('known', 9), { before: known }),
  packet(
    'suspect message',
    'a suspect about a dead and about a left member',
    [suspect('known', 5), suspect('known', 7)],
    {
      before: [...known, dead('known', 5)],
    },
  ),
  packet('suspect message', 'an alive about a suspected member', [alive('known', 5), alive('known', 6)], {
    before: [...known, suspect('known', 5)],
  }),
  packet('dead message', 'a dead with a lower and with the same incarnation', [dead('known', 4), dead('known', 5)], {
    before: known,
  }),
  packet('dead message', 'a leave', dead('known', 5, 'known'), { before: known }),
  packet(
    'dead message',
    'a leave of a dead member, a death of one that left',
    [dead('known', 6, 'known'), dead('known', 7)],
    {
      before: [...known, dead('known', 5)],
    },
  ),
  packet('dead message', 'an alive below an accusation that changed nothing', alive('known', 6), {
    before: [...known, dead('known', 5), dead('known', 10)],
    differs: 'remembered-incarnations',
  }),
  packet('dead message', 'a stale alive of a dead member', alive('known', 3), {
    before: [...known, dead('known', 5)],
  }),
  packet('refutation', 'accusations of the peer itself: lower, the same, higher', [
    suspect(NAME, 0),
    suspect(NAME, 1),
    suspect(NAME, 1),
    dead(NAME, 2),
    dead(NAME, 40),
    dead(NAME, 41, NAME),
  ]),
  packet('highest incarnations', 'an accusation of the peer itself below the ceiling', suspect(NAME, LAST - 0x10000)),
  packet('highest incarnations', 'an accusation of the peer itself at the ceiling', suspect(NAME, LAST - 0xffff), {
    differs: 'highest-incarnations',
  }),
  packet('highest incarnations', 'an accusation of the peer itself at the last incarnation', dead(NAME, LAST), {
    differs: 'highest-incarnations',
  }),
  packet('highest incarnations', 'an accusation of a member at the last incarnation', suspect('known', LAST), {
    before: known,
    differs: 'highest-incarnations',
  }),
  packet('highest incarnations', 'an alive at the last incarnation but one', alive('known', LAST - 1), {
    before: known,
  }),
  packet('highest incarnations', 'an alive at the last incarnation', alive('known', LAST), {
    before: known,
    differs: 'highest-incarnations',
  }),
]

/** Cases for membership messages and their precedence, in table order. */
export const claimRows: readonly Case[] = [...claims, ...precedence]
