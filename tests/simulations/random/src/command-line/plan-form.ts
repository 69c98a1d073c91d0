/**
 * Schema of a fault plan. Without validation, a mistyped plan would be reported as an exception in the state machine.
 */
import type { Fault, FaultKind } from '@hearsay/simulator'
import { among, atLeast, type Field, type Form, flag, listOf, maybe, misfit, whole } from './form.ts'

const some: Field = (value) => value === 'all' || listOf(whole())(value)
const ms = atLeast(0)
const spell = { atMs: ms, forMs: ms }
const links = { ...spell, from: some, to: some }
const blow = { atMs: ms, node: whole() }

const forms: { readonly [Kind in FaultKind]: Form<Omit<Extract<Fault, { kind: Kind }>, 'kind'>> } = {
  loss: { ...links, share: atLeast(0) },
  duplicate: { ...links, share: atLeast(0) },
  reorder: { ...links, share: atLeast(0) },
  delay: { ...links, delayMs: ms },
  cut: links,
  partition: { ...spell, groups: listOf(listOf(whole())) },
  'stream-refusal': links,
  'stream-stall': links,
  clock: { ...spell, node: whole(), rate: atLeast(0.01) },
  stall: { ...blow, forMs: ms },
  crash: {
    ...blow,
    downMs: maybe(ms),
    incarnation: among('lower', 'same', 'higher'),
    address: among('same', 'new'),
  },
  meta: blow,
  leave: { ...blow, next: among('stay', 'stop', 'rejoin'), backMs: ms },
  broadcast: { ...blow, count: whole(), sizeBytes: whole(), class: among('local', 'relayed', 'user') },
  newcomer: { atMs: ms, via: whole() },
  slander: { atMs: ms, to: whole(), about: whole(), claim: among('suspect', 'dead', 'alive'), above: whole() },
  ping: { ...blow, to: whole() },
  send: { ...blow, to: whole(), reliable: flag },
}

/** Accepts a list of valid faults. */
export const planField = listOf((fault) => {
  const kind = (fault as Partial<Fault> | null)?.kind
  return kind !== undefined && Object.hasOwn(forms, kind) && misfit(fault, forms[kind]) === undefined
})
