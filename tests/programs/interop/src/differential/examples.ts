/** One sequence for each allowance, in which the two differ in that way and in no other. */
import { PACKET_BYTES, USUAL_VERSIONS } from './generate.ts'
import type { MemberSettings } from './observation.ts'
import type { Claim, Entry, Message, Sequence, State, Step } from './steps.ts'

const PORT = 7946
const FROM = `10.0.0.9:${PORT}`

/** Settings of a member whose hooks reject nothing. */
export const plainSettings: MemberSettings = {
  name: 'me',
  address: '0a0000c8',
  port: PORT,
  meta: '',
  localState: '',
  ackPayload: '',
  hasHooks: false,
  refuseAlive: '',
  refuseMerge: '',
  deadNodeReclaimMs: 0,
  packetBytes: PACKET_BYTES,
  runsLoops: false,
  withoutLoops: [],
}

const claim = (node: string, incarnation: number, changes: Partial<Claim> = {}): Claim => ({
  node,
  incarnation,
  address: node === 'me' ? plainSettings.address : `0a0000${Number(node.slice(1)).toString(16).padStart(2, '0')}`,
  port: PORT,
  versions: USUAL_VERSIONS,
  ...changes,
})
const entry = (node: string, incarnation: number, state: number, changes: Partial<Claim> = {}): Entry => ({
  ...claim(node, incarnation, changes),
  state,
})
const alive = (node: string, incarnation: number, changes: Partial<Claim> = {}): Message => ({
  kind: 'alive',
  ...claim(node, incarnation, changes),
})
const packet = (...messages: readonly Message[]): Step => ({ op: 'packet', from: FROM, messages })
const state = (entries: readonly Entry[], join = false): State => ({ join, entries, userState: '' })
const mapped = '00000000000000000000ffff0a000001'

const sequence = (steps: readonly Step[], settings: Partial<MemberSettings> = {}): Sequence => {
  return { settings: { ...plainSettings, ...settings }, steps }
}

/** Returns equally sized alive messages for twelve members. */
const crowd = (incarnation: number): readonly Step[] =>
  Array.from({ length: 12 }, (_, index) => packet(alive(`n${index + 10}`, incarnation, { meta: 'aa'.repeat(220) })))
const rounds = (count: number): readonly Step[] => Array.from({ length: count }, () => ({ op: 'gossip' }))

/** Example sequences, keyed by allowance `id`. */
export const examples: Readonly<Record<string, Sequence>> = {
  'address-forms': sequence([
    packet(alive('n1', 1)),
    packet({ kind: 'dead', node: 'n1', incarnation: 1, by: 'n1' }),
    packet(alive('n1', 2, { address: mapped })),
  ]),
  'address-conflict': sequence([packet(alive('n1', 1)), packet(alive('n1', 2, { address: mapped }))]),
  'incarnation-zero': sequence([packet(alive('n1', 0))]),
  'after-incarnation-zero': sequence([
    { op: 'state', state: state([entry('n1', 0, 0), entry('n1', 3, 0, { address: '0a000065' })]) },
  ]),
  'version-updates': sequence([packet(alive('n1', 1)), packet(alive('n1', 2, { versions: '010503000000' }))]),
  'replaced-by-refutation': sequence([
    packet({ kind: 'suspect', node: 'me', incarnation: 1, by: 'n1' }),
    packet(alive('n1', 1)),
  ]),
  'last-incarnation': sequence([packet({ kind: 'suspect', node: 'me', incarnation: 2 ** 32 - 2, by: 'n1' })]),
  'join-after-leave': sequence([{ op: 'leave' }, { op: 'join', to: FROM, answer: { kind: 'closed' } }]),
  'lost-broadcast': sequence([{ op: 'update-meta', meta: '' }, packet(alive('n1', 5)), packet(alive('n2', 5))]),
  'order-of-broadcasts': sequence([
    ...crowd(1),
    ...rounds(5),
    // Four messages fill a packet. When one packet takes the whole queue, Go restarts its ids, so later messages get
    // lower ids.
    ...crowd(2).slice(0, 4),
    ...crowd(3).slice(0, 4),
    packet({ kind: 'ping', seqNo: 1, node: 'me' }),
    ...crowd(3).slice(4, 8),
    packet({ kind: 'ping', seqNo: 2, node: 'me' }),
  ]),
  'missing-versions': sequence([packet(alive('n1', 1, { versions: '0105' }))]),
  'end-of-announcement': sequence([
    packet(alive('n1', 1)),
    { op: 'update-meta', meta: 'aa' },
    packet({ kind: 'suspect', node: 'me', incarnation: 2, by: 'n1' }),
  ]),
}
