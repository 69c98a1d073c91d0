/** Determines which intentional differences an input can trigger, and which inputs must not be sent. */
import { decodeText } from '@hearsay/encoding'
import { type Anatomy, bytesOf, type Leaf, numberOf, textOf } from './anatomy.ts'
import type { DifferenceId } from './differences.ts'
import { asTold, named } from './normal.ts'
import { sameVerdict, type Verdict } from './verdict.ts'

const MAX_INCARNATION = 2 ** 32 - 2
const ACCUSATION_CEILING = 2 ** 32 - 2 ** 16
const MAX_DEPTH = 8
const USUAL = '1,5,2,0,0,0'

/** A listed difference that an input can trigger. */
export interface Explanation {
  readonly id: DifferenceId
  /** The member to which the difference is limited. If absent, any part of the verdict may differ. */
  readonly name?: string
}

/** Returns the differences that an input can trigger, given the members that the peer already knew. */
export function explanations(
  { leaves, depth, hasSnappy }: Anatomy,
  known: ReadonlyMap<string, string>,
): readonly Explanation[] {
  return [
    ...(depth > MAX_DEPTH ? [{ id: 'wrapper-depth' as const }] : []),
    ...(hasSnappy ? [{ id: 'snappy' as const }] : []),
    ...leaves.flatMap((leaf) => [
      ...(leaf.isOddForm ? [{ id: 'unusual-forms' as const }] : []),
      ...ofLeaf(leaf, known),
    ]),
  ]
}

/** Returns the explanations that account for the difference between two verdicts, or an empty list. */
export function explaining(go: Verdict, ours: Verdict, found: readonly Explanation[]): readonly Explanation[] {
  const anything = found.filter(({ name }) => name === undefined)
  if (anything.length > 0) return anything
  const names = found.map(({ name }) => name!)
  return sameVerdict(without(go, names), without(ours, names)) ? found : []
}

/** Returns the verdict without the lines about the named members. */
function without(verdict: Verdict, names: readonly string[]): Verdict {
  const shown = names.flatMap((name) => [named(name), named(asTold(name))])
  const isOther = (line: string): boolean => !shown.some((name) => line.includes(name))
  const { told, members, spread } = verdict
  return { ...verdict, told: told.filter(isOther), members: members.filter(isOther), spread: spread.filter(isOther) }
}

function ofLeaf(leaf: Leaf, known: ReadonlyMap<string, string>): Explanation[] {
  const { type, fields } = leaf
  switch (type) {
    case 0:
      return ofSource(leaf)
    case 1:
      return [...ofSource(leaf), ...(isIp(bytesOf(fields.get('Target'))) ? [] : [{ id: 'relay-target' as const }])]
    case 3:
    case 5:
      return ofAccusation(leaf, 'Node')
    case 4:
      return ofRecord(leaf, 'Node', known)
    case 'entry': {
      // One entry with incompatible versions stops Go from merging any of the others.
      const misfit: Explanation[] = versionsOf(leaf) === USUAL ? [] : [{ id: 'incompatible-versions' }]
      return [
        ...misfit,
        ...(numberOf(fields.get('State')) === 0 ? ofRecord(leaf, 'Name', known) : ofAccusation(leaf, 'Name')),
      ]
    }
    default:
      return []
  }
}

function ofAccusation({ fields }: Leaf, nameField: string): Explanation[] {
  if (bytesOf(fields.get('From')).length > 255) return [{ id: 'field-limits' }]
  if (numberOf(fields.get('Incarnation')) < ACCUSATION_CEILING) return []
  return [{ id: 'highest-incarnations', name: decodeText(bytesOf(fields.get(nameField))) }]
}

function ofSource({ fields }: Leaf): Explanation[] {
  const address = bytesOf(fields.get('SourceAddr'))
  const isHere = Buffer.from(address.subarray(-4)).toString('hex') === '7f000001'
  return !isIp(address) || numberOf(fields.get('SourcePort')) === 0 || isHere ? [] : [{ id: 'reply-address' }]
}

function ofRecord({ fields }: Leaf, nameField: string, known: ReadonlyMap<string, string>): Explanation[] {
  const found: DifferenceId[] = []
  const incarnation = numberOf(fields.get('Incarnation'))
  const name = bytesOf(fields.get(nameField))
  const address = bytesOf(fields.get('Addr'))
  const record = known.get(named(decodeText(name)))
  if (bytesOf(fields.get('Vsn')).length < 6) found.push('missing-versions')
  if (name.length === 0 || name.length > 255 || bytesOf(fields.get('Meta')).length > 512 || !isIp(address))
    found.push('field-limits')
  if (incarnation === 0 && record === undefined) found.push('incarnation-zero')
  if (incarnation > MAX_INCARNATION) found.push('highest-incarnations')
  if (record !== undefined && (address.length === 16 || record.includes(' <'))) found.push('address-forms')
  if (record !== undefined && versionsOf({ fields }) !== USUAL) found.push('version-updates')
  const endpoint = `${address.join('.')}:${numberOf(fields.get('Port'))}`
  if (record !== undefined && !record.includes(` ${endpoint} `)) found.push('proven-conflicts')
  if (record?.startsWith('left')) found.push('moves-after-leave')
  if (record !== undefined && !record.startsWith('alive')) found.push('remembered-incarnations')
  return found.map((id) => ({ id, name: decodeText(name) }))
}

const isIp = ({ length }: Uint8Array): boolean => length === 4 || length === 16
const versionsOf = ({ fields }: Pick<Leaf, 'fields'>): string => bytesOf(fields.get('Vsn')).subarray(0, 6).join(',')

/**
 * Sequence numbers below this belong to the Go peer's relays. Those from {@link SESSION_NUMBERS} on belong to the
 * session.
 */
const RELAY_NUMBERS = 4096
const SESSION_NUMBERS = 0x6000_0000
/** More entries make Go allocate hundreds of megabytes. */
const MAX_ENTRIES = 100_000

/**
 * Returns the reason to skip an input: it would crash Go, cause traffic beyond loopback, or have more than one valid
 * outcome.
 */
export function unfit({ leaves, crashesGo }: Anatomy): string | undefined {
  if (crashesGo) return 'crashes Go'
  const accused = new Set<string>()
  // Go responds before it handles membership messages, so a response to another address would piggyback different
  // broadcasts.
  const answersElsewhere = leaves.some(
    ({ type, fields }) => type === 1 || (type === 0 && bytesOf(fields.get('SourceAddr')).length > 0),
  )
  for (const { type, fields } of leaves) {
    for (const field of ['SourceAddr', 'Target', 'Addr'])
      if (!staysHere(bytesOf(fields.get(field)))) return 'leaves loopback'
    const number = numberOf(fields.get('SeqNo'))
    if ((type === 2 || type === 11) && number < RELAY_NUMBERS) return 'may be a relay’s'
    if (number >= SESSION_NUMBERS) return 'may be the session’s'
    if (type === 'header' && numberOf(fields.get('Nodes')) > MAX_ENTRIES) return 'too many entries'
    // Go may reorder the alive, suspect and dead messages of one packet.
    if (type === 3 || type === 4 || type === 5) {
      const name = textOf(fields.get('Node'))
      if (answersElsewhere) return 'a claim beside what is answered elsewhere'
      if (accused.has(name)) return 'two claims about one name'
      accused.add(name)
    }
  }
  return undefined
}

function staysHere(address: Uint8Array): boolean {
  if (address.length === 4) return address[0] === 127
  if (address.length !== 16) return true
  const digits = Buffer.from(address).toString('hex')
  return digits.startsWith('00000000000000000000ffff7f') || digits === '00000000000000000000000000000001'
}
